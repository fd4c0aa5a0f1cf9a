using System.IO.Compression;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Handles answers that middleware further in has compressed for the first request.</summary>
internal static class ContentCodings
{
    /// <summary>Returns the answer in a coding that the client accepts, or null if there is none.</summary>
    public static KeptAnswer? ForClient(KeptAnswer answer, HttpRequest request)
    {
        if (answer.Header(HeaderNames.ContentEncoding) is not { } coding)
            return answer;

        var accepted = request.GetTypedHeaders().AcceptEncoding;
        var choice = accepted.FirstOrDefault(one => one.Value.Equals(coding, StringComparison.OrdinalIgnoreCase)) ?? accepted.FirstOrDefault(one => one.Value == "*");
        if (choice is { Quality: null or > 0 })
            return answer;

        // By RFC 9110, a request without the header accepts every coding. Few such clients can decode one.
        return Decode(answer) ?? (request.Headers.ContainsKey(HeaderNames.AcceptEncoding) ? null : answer);
    }

    /// <summary>Returns the answer without a coding, or null if its coding is unknown or its body is not valid.</summary>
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
