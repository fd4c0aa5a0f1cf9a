using System.Text.Json;
using Microsoft.Net.Http.Headers;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Recognizes an answer that is not whole, although the endpoint has returned. ASP.NET Core swallows the cancellation of a result,
/// and an error handler may swallow its failure.
/// </summary>
internal static class CutOffAnswers
{
    /// <param name="answer">The answer.</param>
    /// <param name="length">The length that the endpoint has declared.</param>
    /// <param name="cancelledBeforeStart">Whether the request was cancelled when the response started.</param>
    /// <param name="cancelled">Whether the request was cancelled at all.</param>
    public static bool IsCutOff(KeptAnswer answer, long? length, bool cancelledBeforeStart, bool cancelled)
    {
        if (answer.Body is not { } body || !KeptAnswer.HasBody(answer.Status))
            return false;
        if (length is not null)
            return body.Length < length;

        var format = FormatOf(answer);
        if (format is "JSON" && ContentCodings.Decode(answer)?.Body is { } json)
            return json.IsEmpty ? cancelled : EndsTooEarly(json.Span);

        // ASP.NET Core writes strings, views and XML without looking at the token.
        return cancelled && !(cancelledBeforeStart && format is null or "PLAIN" or "HTML" or "XML");
    }

    private static string? FormatOf(KeptAnswer answer) =>
        MediaTypeHeaderValue.TryParse(answer.Header(HeaderNames.ContentType), out var type) ? (type.Suffix.Value ?? type.SubType.Value)?.ToUpperInvariant() : null;

    private static bool EndsTooEarly(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, isFinalBlock: false, new JsonReaderState(new JsonReaderOptions { AllowMultipleValues = true, MaxDepth = int.MaxValue }));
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
            return false; // The endpoint sends something else under this content type.
        }
    }
}
