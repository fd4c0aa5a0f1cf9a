using System.Buffers.Binary;
using System.Security.Cryptography;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Appends the parts of a request to a hash. Each is preceded by its kind and length, so that different requests produce different bytes.</summary>
internal static class DigestParts
{
    private const int HeaderSize = 1 + sizeof(int);
    private const int MaxCopiedBytes = 128;

    public static void AppendPart(this IncrementalHash hash, char kind, ReadOnlySpan<byte> part)
    {
        if (part.Length > MaxCopiedBytes)
        {
            hash.AppendPartHeader(kind, part.Length);
            hash.AppendData(part);
            return;
        }

        // Copying a short part is faster than a second call into the native cryptography library.
        Span<byte> headerAndPart = stackalloc byte[HeaderSize + part.Length];
        WriteHeader(headerAndPart, kind, part.Length);
        part.CopyTo(headerAndPart[HeaderSize..]);
        hash.AppendData(headerAndPart);
    }

    public static void AppendPartHeader(this IncrementalHash hash, char kind, int length)
    {
        Span<byte> header = stackalloc byte[HeaderSize];
        WriteHeader(header, kind, length);
        hash.AppendData(header);
    }

    private static void WriteHeader(Span<byte> destination, char kind, int length)
    {
        destination[0] = (byte)kind;
        BinaryPrimitives.WriteInt32LittleEndian(destination[1..], length);
    }
}
