using System.Text.Json;
using Microsoft.Net.Http.Headers;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Detects a response that is incomplete even though the endpoint returned normally. ASP.NET Core swallows the cancellation of a result, and an error
/// handler might swallow its exception.
/// </summary>
internal static class CutOffAnswers
{
    /// <param name="answer">The captured response.</param>
    /// <param name="length">The content length that the endpoint declared, if any.</param>
    /// <param name="cancelledBeforeStart">Whether the request was already canceled when the response started.</param>
    /// <param name="cancelled">Whether the request was canceled at any time.</param>
    public static bool IsCutOff(KeptAnswer answer, long? length, bool cancelledBeforeStart, bool cancelled)
    {
        if (answer.Body is not { } body || !KeptAnswer.HasBody(answer.Status))
            return false;
        if (length is not null)
            return body.Length < length;

        var format = FormatOf(answer);
        if (format is "JSON" && ContentCodings.Decode(answer)?.Body is { } json)
            return json.IsEmpty ? cancelled : EndsTooEarly(json.Span);

        // ASP.NET Core ignores the cancellation token when it writes strings, views, and XML.
        var ignoresCancellation = format is null or "PLAIN" or "HTML" or "XML";
        return cancelled && !(cancelledBeforeStart && ignoresCancellation);
    }

    private static string? FormatOf(KeptAnswer answer) =>
        MediaTypeHeaderValue.TryParse(answer.Header(HeaderNames.ContentType), out var type)
            ? (type.Suffix.Value ?? type.SubType.Value)?.ToUpperInvariant()
            : null;

    private static bool EndsTooEarly(ReadOnlySpan<byte> json)
    {
        var options = new JsonReaderOptions { AllowMultipleValues = true, MaxDepth = int.MaxValue };
        var reader = new Utf8JsonReader(json, isFinalBlock: false, new JsonReaderState(options));
        try
        {
            while (reader.Read())
            {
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
