using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;
using Microsoft.AspNetCore.Http.Features;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Bodies;

/// <summary>Reads JSON request bodies. For an invalid body, the response describes the error and its location.</summary>
internal static class JsonRequestBody
{
    private static ReadOnlySpan<byte> ByteOrderMark => "\uFEFF"u8;

    /// <summary>Reads the body. Returns null if there is none, or if it is <c>null</c>.</summary>
    /// <param name="context">The request.</param>
    /// <param name="type">The type to read.</param>
    /// <param name="expectedFormat">A description of a valid body, which completes the sentence <c>The body must be</c>.</param>
    /// <exception cref="ProblemException">The body isn't valid JSON for the type, or <see cref="ReadBytesAsync"/> rejects it.</exception>
    public static async Task<T?> ReadAsync<T>(HttpContext context, JsonTypeInfo<T> type, string expectedFormat)
        where T : class
    {
        var bytes = await ReadBytesAsync(context);
        if (bytes is not { } text)
            return null;
        try
        {
            return JsonSerializer.Deserialize(text.Span, type);
        }
        catch (JsonException exception) when (exception.InnerException is JsonException syntaxError)
        {
            throw ProblemException.BadRequest($"The body is not valid JSON: {syntaxError.Message}");
        }
        catch (JsonException exception)
        {
            // The path of the root is "$", which wouldn't help to find the error.
            var location = exception.Path is { Length: > 1 } path ? $" The error is at {path}." : "";
            throw ProblemException.BadRequest($"The body must be {expectedFormat}.{location}");
        }
    }

    /// <summary>Reads a required body. A body that is missing or <c>null</c> is rejected with 400.</summary>
    /// <inheritdoc cref="ReadAsync{T}"/>
    public static async Task<T> ReadRequiredAsync<T>(HttpContext context, JsonTypeInfo<T> type, string expectedFormat)
        where T : class
    {
        var body = await ReadAsync(context, type, expectedFormat);
        return body ?? throw ProblemException.BadRequest($"The body must be {expectedFormat}.");
    }

    /// <summary>Reads the bytes of the body without a byte-order mark. Returns null if there is no body.</summary>
    /// <exception cref="ProblemException">The body is not UTF-8, its content type is not JSON, or no memory is available for a large body.</exception>
    public static async Task<ReadOnlyMemory<byte>?> ReadBytesAsync(HttpContext context)
    {
        var request = context.Request;
        var hasNoBody = request.ContentLength == 0
            || (request.ContentLength is null && context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: false });
        if (hasNoBody)
            return null;
        if (!request.HasJsonContentType())
        {
            const int status = StatusCodes.Status415UnsupportedMediaType;
            throw new ProblemException(status, ProblemCodes.BadRequest, ProblemCodes.GetDefaultDetail(status)!);
        }

        var text = await context.RequestServices.GetRequiredService<BodyMemory>().ReadAsync(context);

        // The JSON reader doesn't validate the bytes inside a string, and a value is stored unchanged.
        if (!Utf8.IsValid(text.Span))
            throw ProblemException.BadRequest("The body must be encoded as UTF-8.");

        return text.Span.StartsWith(ByteOrderMark) ? text[ByteOrderMark.Length..] : text;
    }
}
