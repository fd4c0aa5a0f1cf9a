using System.Text;
using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Identifies a request by its bytes, exactly as the second release does.</summary>
internal static class ByteDigest
{
    private const byte Version = 1;

    public static byte[] Of(HttpRequest request, RecordKey key, ReadOnlySpan<byte> body)
    {
        using var digest = key.CreateDigest();
        var address = Encoding.UTF8.GetBytes($"{request.PathBase}{request.Path}{request.QueryString}");
        digest.AppendData(BitConverter.GetBytes(address.Length));
        digest.AppendData(address);

        // A client that builds a multipart form again chooses another boundary. The form is still the same.
        var boundary = ContentDigest.BoundaryOf(request) is { } name ? Encoding.ASCII.GetBytes("--" + name) : [];
        while (boundary.Length > 0 && body.IndexOf(boundary) is var next and >= 0)
        {
            digest.AppendData(body[..next]);
            digest.AppendData("--"u8);
            body = body[(next + boundary.Length)..];
        }

        digest.AppendData(body);
        return [Version, .. digest.GetHashAndReset()];
    }
}
