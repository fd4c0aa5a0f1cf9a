using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Computes a digest of a request's bytes. The digest is stored and compared across library versions, so its input must not change.</summary>
internal static class ByteDigest
{
    private const byte Version = 1;

    /// <summary>Computes the digest with a hash from <see cref="RecordKey.CreateDigest"/>, and resets that hash.</summary>
    /// <inheritdoc cref="BufferedBody.ReadAsync" path="/exception"/>
    public static async ValueTask<byte[]> ComputeAsync(HttpRequest request, IncrementalHash digest, BufferedBody body)
    {
        var address = Encoding.UTF8.GetBytes($"{request.PathBase}{request.Path}{request.QueryString}");
        digest.AppendData(BitConverter.GetBytes(address.Length));
        digest.AppendData(address);

        // A client that rebuilds a multipart form chooses a new boundary, so the boundary is excluded from the digest.
        var boundaryName = ContentDigest.FindBoundary(request);
        var boundary = boundaryName is null ? [] : Encoding.ASCII.GetBytes("--" + boundaryName);

        // A boundary can span two blocks, so the end of each block is carried over to the start of the next one.
        using var block = new RentedBlock(reservedBytes: boundary.Length);
        var carriedBytes = 0;
        body.Rewind();
        while (true)
        {
            var bytesRead = await body.ReadAsync(block.Bytes.AsMemory(carriedBytes)).ConfigureAwait(false);
            if (bytesRead == 0)
                break;

            var remainder = AppendWithoutBoundaries(digest, block.Bytes.AsSpan(0, carriedBytes + bytesRead), boundary);
            remainder.CopyTo(block.Bytes);
            carriedBytes = remainder.Length;
        }

        digest.AppendData(block.Bytes, 0, carriedBytes);
        return [Version, .. digest.GetHashAndReset()];
    }

    /// <summary>
    /// Appends a block to the digest without the text of its boundaries. Returns the last bytes, which aren't appended yet because they might be the
    /// start of a boundary.
    /// </summary>
    private static ReadOnlySpan<byte> AppendWithoutBoundaries(IncrementalHash digest, ReadOnlySpan<byte> block, ReadOnlySpan<byte> boundary)
    {
        while (!boundary.IsEmpty)
        {
            var next = block.IndexOf(boundary);
            if (next < 0)
                break;

            digest.AppendData(block[..next]);
            digest.AppendData("--"u8);
            block = block[(next + boundary.Length)..];
        }

        var remainderLength = Math.Clamp(boundary.Length - 1, 0, block.Length);
        digest.AppendData(block[..^remainderLength]);
        return block[^remainderLength..];
    }
}
