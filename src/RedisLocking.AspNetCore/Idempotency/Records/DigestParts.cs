using System.Buffers.Binary;
using System.Security.Cryptography;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Appends the parts of a request to a hash. Each is preceded by its kind and length, so that different requests produce different bytes.</summary>
internal static class DigestParts
{
    public static void AppendPart(this IncrementalHash hash, char kind, ReadOnlySpan<byte> part)
    {
        hash.AppendPartHeader(kind, part.Length);
        hash.AppendData(part);
    }

    public static void AppendPartHeader(this IncrementalHash hash, char kind, int length)
    {
        Span<byte> header = [(byte)kind, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32LittleEndian(header[1..], length);
        hash.AppendData(header);
    }
}
