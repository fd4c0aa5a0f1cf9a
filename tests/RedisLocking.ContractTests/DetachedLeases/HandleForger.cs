using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.ContractTests.DetachedLeases;

/// <summary>Modifies handles as a caller that knows their layout could. The checksum of a modified handle is always valid.</summary>
internal static class HandleForger
{
    private const int ChecksumBytes = 4;
    private const int SecretBytes = 16;

    /// <summary>Returns the secret of the first lock in the handle, which follows the version and the length-prefixed kind.</summary>
    public static byte[] Secret(LeaseHandle handle)
    {
        var bytes = Payload(handle);
        var start = 2 + bytes[1];
        return bytes[start..(start + SecretBytes)];
    }

    /// <summary>Returns a copy of the handle with one bit of the secret flipped.</summary>
    public static LeaseHandle OtherSecret(LeaseHandle handle)
    {
        var bytes = Payload(handle);
        bytes[2 + bytes[1]] ^= 1;
        return Sealed(bytes);
    }

    /// <summary>Returns a copy of the handle in which the name or owner is replaced with a string of the same length.</summary>
    public static LeaseHandle OtherText(LeaseHandle handle, string text, string other)
    {
        var bytes = Payload(handle);
        var at = bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text));
        Encoding.UTF8.GetBytes(other).CopyTo(bytes, at);
        return Sealed(bytes);
    }

    private static byte[] Payload(LeaseHandle handle) => Base64Url.DecodeFromChars(handle.Value)[..^ChecksumBytes];

    private static LeaseHandle Sealed(byte[] payload) => new(Base64Url.EncodeToString([.. payload, .. SHA256.HashData(payload).AsSpan(0, ChecksumBytes)]));
}
