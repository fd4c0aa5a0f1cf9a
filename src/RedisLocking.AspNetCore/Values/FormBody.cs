using System.IO.Pipelines;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Reads a form with ASP.NET Core's own limits. The handler gets the same form, and can also read the body itself.</summary>
internal static class FormBody
{
    /// <summary>Same as <c>HasFormContentType</c>, which throws after a wrong antiforgery token.</summary>
    public static bool IsForm(HttpRequest request) =>
        MediaTypeHeaderValue.TryParse(request.ContentType, out var type)
        && (type.MediaType.Equals("application/x-www-form-urlencoded", StringComparison.OrdinalIgnoreCase) || type.MediaType.Equals("multipart/form-data", StringComparison.OrdinalIgnoreCase));

    /// <summary>For a form that no placeholder needs. Returns null for an upload, which the handler may stream, and for a form that it will refuse.</summary>
    public static async ValueTask<IFormCollection?> ReadIfHarmlessAsync(HttpContext context)
    {
        if (IsMultipart(context.Request))
            return null;

        try
        {
            return await ReadAsync(context).ConfigureAwait(false);
        }
        catch (UnusableRequestException)
        {
            return null;
        }
    }

    /// <exception cref="UnusableRequestException">The body is not a form, or the handler would not accept it.</exception>
    public static async ValueTask<IFormCollection> ReadAsync(HttpContext context)
    {
        // Reading the form would then throw an exception that looks like a mistake of the application.
        if (context.Features.Get<IAntiforgeryValidationFeature>() is { IsValid: false })
            throw new UnusableRequestException(StatusCodes.Status400BadRequest, "The form's anti-forgery token is not valid.");

        if (!context.Request.HasFormContentType)
            throw new UnusableRequestException(StatusCodes.Status415UnsupportedMediaType, "The body must be a form, with a content type that says so.");

        try
        {
            if (context.Features.Get<IFormFeature>()?.Form is null)
                await ReadAsync(context.Request, context.RequestAborted).ConfigureAwait(false);
            return context.Request.Form;
        }
        catch (Exception broken) when (broken is InvalidDataException or (IOException and not BadHttpRequestException))
        {
            throw new UnusableRequestException(StatusCodes.Status400BadRequest, "The body is not a valid form, or larger than forms may be.");
        }
    }

    private static bool IsMultipart(HttpRequest request) => request.ContentType!.StartsWith("multipart/", StringComparison.OrdinalIgnoreCase);

    private static async Task ReadAsync(HttpRequest request, CancellationToken cancellationToken)
    {
        // ASP.NET Core holds a URL-encoded form in memory, so reading one must not require a writable temporary folder.
        if (IsMultipart(request))
            request.EnableBuffering();
        else
            request.EnableBuffering(bufferThreshold: int.MaxValue);

        var body = request.Body;
        var start = body.Position;

        // The form is read from a stream that cannot seek. Otherwise its files would share the position of the body, and a handler could not read two of them at once.
        var once = PipeReader.Create(body, new StreamPipeReaderOptions(leaveOpen: true)).AsStream(leaveOpen: false);
        try
        {
            request.Body = once;
            await request.ReadFormAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            await once.DisposeAsync().ConfigureAwait(false);
            body.Position = start;
            request.Body = body;
        }
    }
}
