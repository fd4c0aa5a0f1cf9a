using System.Text.Json;
using Microsoft.Net.Http.Headers;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Detects a response that is incomplete even though the endpoint returned normally. ASP.NET Core swallows the cancellation of a result, and an error
/// handler might swallow its exception.
/// </summary>
internal static class TruncationDetector
{
    // ASP.NET Core sets this value for JSON results, so most content types don't need to be parsed.
    private const string DefaultJsonContentType = "application/json; charset=utf-8";

    /// <summary>Determines whether the body is incomplete, based on its declared length, its JSON syntax, or the cancellation of the request.</summary>
    /// <param name="response">The captured response.</param>
    /// <param name="declaredLength">The content length that the endpoint declared, if any.</param>
    /// <param name="canceledBeforeStart">Whether the request was already canceled when the response started.</param>
    /// <param name="canceled">Whether the request was canceled at any time.</param>
    public static bool IsTruncated(StoredResponse response, long? declaredLength, bool canceledBeforeStart, bool canceled)
    {
        if (response.Body is not { } body || !StoredResponse.StatusAllowsBody(response.Status))
            return false;
        if (declaredLength is not null)
            return body.Length < declaredLength;

        var format = GetFormat(response);
        if (format is "JSON" && ContentCodings.Decode(response)?.Body is { } json)
            return json.IsEmpty ? canceled : IsIncompleteJson(json.Span);

        // ASP.NET Core ignores the cancellation token when it writes strings, views, and XML. Such a body is therefore complete if the cancellation
        // occurred before it started.
        var ignoresCancellation = format is null or "PLAIN" or "HTML" or "XML";
        return canceled && !(canceledBeforeStart && ignoresCancellation);
    }

    /// <summary>Returns the format of the body, such as <c>HTML</c> for <c>text/html</c> and <c>JSON</c> for <c>application/problem+json</c>.</summary>
    private static string? GetFormat(StoredResponse response)
    {
        var contentType = response.FindHeader(HeaderNames.ContentType);
        if (contentType is DefaultJsonContentType)
            return "JSON";
        if (!MediaTypeHeaderValue.TryParse(contentType, out var type))
            return null;

        var format = type.Suffix.Value ?? type.SubType.Value;
        return format?.ToUpperInvariant();
    }

    private static bool IsIncompleteJson(ReadOnlySpan<byte> json)
    {
        var options = new JsonReaderOptions { AllowMultipleValues = true, MaxDepth = int.MaxValue };
        var reader = new Utf8JsonReader(json, isFinalBlock: false, new JsonReaderState(options));
        try
        {
            while (reader.Read())
            {
                // TrySkip fails if the data ends before the current object or array does.
                if (!reader.TrySkip())
                    return true;
            }

            return false;
        }
        catch (JsonException)
        {
            return false; // The body isn't JSON, despite its content type.
        }
    }
}
