using System.IO.Compression;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Handles stored responses that inner middleware compressed for the first request.</summary>
internal static class ContentCodings
{
    /// <summary>Returns the response in an encoding that the client accepts, or null if that isn't possible.</summary>
    public static KeptAnswer? ForClient(KeptAnswer answer, HttpRequest request)
    {
        if (answer.Header(HeaderNames.ContentEncoding) is not { } coding)
            return answer;

        var accepted = request.GetTypedHeaders().AcceptEncoding;
        var choice = accepted.FirstOrDefault(one => one.Value.Equals(coding, StringComparison.OrdinalIgnoreCase))
            ?? accepted.FirstOrDefault(one => one.Value == "*");
        if (choice is { Quality: null or > 0 })
            return answer;

        // According to RFC 9110, a request without the header accepts every encoding. Few such clients can decompress, so prefer the decoded
        // response.
        return Decode(answer) ?? (request.Headers.ContainsKey(HeaderNames.AcceptEncoding) ? null : answer);
    }

    /// <summary>Returns the decoded response, or null if its encoding is unknown or its body is invalid.</summary>
    public static KeptAnswer? Decode(KeptAnswer answer)
    {
        if (answer.Header(HeaderNames.ContentEncoding) is not { } coding)
            return answer;

        using var coded = new MemoryStream(answer.Body.GetValueOrDefault().ToArray());
        using var decoder = coding.ToUpperInvariant() switch
        {
            "BR" => new BrotliStream(coded, CompressionMode.Decompress),
            "GZIP" => new GZipStream(coded, CompressionMode.Decompress),
            "DEFLATE" => new ZLibStream(coded, CompressionMode.Decompress),
            "IDENTITY" => coded,
            _ => default(Stream),
        };
        if (decoder is null)
            return null;

        using var plain = new MemoryStream();
        try
        {
            decoder.CopyTo(plain);
        }
        catch (Exception invalid) when (invalid is InvalidDataException or InvalidOperationException)
        {
            return null;
        }

        return answer.Without([HeaderNames.ContentEncoding]) with { Body = plain.ToArray() };
    }
}
