using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.ContractTests.DetachedLeases;

/// <summary>Modifies handles as a caller that knows their layout could. The checksum of a modified handle is always valid.</summary>
internal static class HandleForger
{
    private const int ChecksumBytes = 4;
    private const int SecretBytes = 16;

    /// <summary>Returns the secret of the first lock in the handle.</summary>
    public static byte[] GetSecret(LeaseHandle handle)
    {
        var bytes = DecodePayload(handle);
        var start = GetSecretOffset(bytes);
        return bytes[start..(start + SecretBytes)];
    }

    /// <summary>Returns a copy of the handle with one bit of the secret flipped.</summary>
    public static LeaseHandle AlterSecret(LeaseHandle handle)
    {
        var bytes = DecodePayload(handle);
        bytes[GetSecretOffset(bytes)] ^= 1;
        return EncodeWithChecksum(bytes);
    }

    /// <summary>Returns a copy of the handle in which the name or owner is replaced with a string of the same length.</summary>
    public static LeaseHandle ReplaceText(LeaseHandle handle, string text, string replacement)
    {
        var bytes = DecodePayload(handle);
        var offset = bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text));
        Encoding.UTF8.GetBytes(replacement).CopyTo(bytes, offset);
        return EncodeWithChecksum(bytes);
    }

    // The secret follows the version byte, the byte that contains the length of the lock kind, and the lock kind.
    private static int GetSecretOffset(byte[] payload) => 2 + payload[1];

    private static byte[] DecodePayload(LeaseHandle handle) => Base64Url.DecodeFromChars(handle.Value)[..^ChecksumBytes];

    private static LeaseHandle EncodeWithChecksum(byte[] payload) =>
        new(Base64Url.EncodeToString([.. payload, .. SHA256.HashData(payload).AsSpan(0, ChecksumBytes)]));
}
