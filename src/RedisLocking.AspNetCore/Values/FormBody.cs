using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Reads a form within ASP.NET Core's limits. The handler receives the same form, and can also read the body.</summary>
internal static class FormBody
{
    /// <summary>Determines whether the request has a form. Unlike <c>HasFormContentType</c>, it doesn't throw after antiforgery validation fails.</summary>
    public static bool IsForm(HttpRequest request) =>
        MediaTypeHeaderValue.TryParse(request.ContentType, out var type)
        && (type.MediaType.Equals("application/x-www-form-urlencoded", StringComparison.OrdinalIgnoreCase)
            || type.MediaType.Equals("multipart/form-data", StringComparison.OrdinalIgnoreCase));

    /// <summary>
    /// Reads a form that no placeholder requires. Returns null for a multipart upload, which the handler might stream, and for an invalid form.
    /// </summary>
    public static async ValueTask<IFormCollection?> TryReadUrlEncodedAsync(HttpContext context)
    {
        if (IsMultipart(context.Request))
            return null;

        try
        {
            return await ReadAsync(context).ConfigureAwait(false);
        }
        catch (InvalidRequestException)
        {
            return null;
        }
    }

    /// <summary>Returns the form of the request, and reads it if no other middleware has done so.</summary>
    /// <exception cref="InvalidRequestException">The body isn't a valid form, or antiforgery validation has failed.</exception>
    public static async ValueTask<IFormCollection> ReadAsync(HttpContext context)
    {
        // After antiforgery validation fails, reading the form throws an exception that looks like an application error.
        if (context.Features.Get<IAntiforgeryValidationFeature>() is { IsValid: false })
            throw new InvalidRequestException(StatusCodes.Status400BadRequest, "The form's anti-forgery token is not valid.");

        if (!context.Request.HasFormContentType)
            throw new InvalidRequestException(StatusCodes.Status415UnsupportedMediaType, "The body must be a form, with a matching Content-Type header.");

        try
        {
            if (context.Features.Get<IFormFeature>()?.Form is null)
                await ReadAndRewindAsync(context.Request, context.RequestAborted).ConfigureAwait(false);
            return context.Request.Form;
        }
        catch (Exception failure) when (failure is InvalidDataException or (IOException and not BadHttpRequestException))
        {
            throw new InvalidRequestException(StatusCodes.Status400BadRequest, "The body is not a valid form, or exceeds the form limits.");
        }
    }

    public static bool IsMultipart(HttpRequest request) => request.ContentType?.StartsWith("multipart/", StringComparison.OrdinalIgnoreCase) is true;

    private static async Task ReadAndRewindAsync(HttpRequest request, CancellationToken cancellationToken)
    {
        // ASP.NET Core holds a URL-encoded form in memory, so reading one must not require a writable temporary folder.
        if (IsMultipart(request))
            request.EnableBuffering();
        else
            request.EnableBuffering(bufferThreshold: int.MaxValue);

        using var forwardOnly = new ForwardOnlyBody(request);
        await request.ReadFormAsync(cancellationToken).ConfigureAwait(false);
    }
}
