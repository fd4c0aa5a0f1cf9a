using System.IO.Compression;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Handles stored responses that inner middleware compressed for the first request.</summary>
internal static class ContentCodings
{
    /// <summary>Returns the response in an encoding that the client accepts, or null if that isn't possible.</summary>
    public static StoredResponse? AdaptToClient(StoredResponse response, HttpRequest request)
    {
        if (response.FindHeader(HeaderNames.ContentEncoding) is not { } coding)
            return response;
        if (AcceptsCoding(request, coding))
            return response;

        // According to RFC 9110, a request without Accept-Encoding accepts every encoding. Few such clients can decompress, so they receive the encoded
        // response only if it can't be decoded.
        if (Decode(response) is { } decoded)
            return decoded;

        return request.Headers.ContainsKey(HeaderNames.AcceptEncoding) ? null : response;
    }

    /// <summary>Returns the decoded response, or null if its encoding is unknown or its body is invalid.</summary>
    public static StoredResponse? Decode(StoredResponse response)
    {
        if (response.FindHeader(HeaderNames.ContentEncoding) is not { } coding)
            return response;

        using var coded = new ReadOnlyMemoryStream(response.Body.GetValueOrDefault());
        using var decoder = coding.ToUpperInvariant() switch
        {
            "BR" => new BrotliStream(coded, CompressionMode.Decompress),
            "GZIP" => new GZipStream(coded, CompressionMode.Decompress),
            "DEFLATE" => new ZLibStream(coded, CompressionMode.Decompress),
            "ZSTD" => new ZstandardStream(coded, CompressionMode.Decompress),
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

        return response.WithoutHeaders([HeaderNames.ContentEncoding]) with { Body = plain.ToArray() };
    }

    private static bool AcceptsCoding(HttpRequest request, string coding)
    {
        // An entry for the coding takes precedence over the wildcard. A quality of zero, as in "gzip;q=0", means "not acceptable".
        var accepted = request.GetTypedHeaders().AcceptEncoding;
        var entry = accepted.FirstOrDefault(encoding => encoding.Value.Equals(coding, StringComparison.OrdinalIgnoreCase));
        entry ??= accepted.FirstOrDefault(encoding => encoding.Value == "*");
        return entry is { Quality: null or > 0 };
    }
}
