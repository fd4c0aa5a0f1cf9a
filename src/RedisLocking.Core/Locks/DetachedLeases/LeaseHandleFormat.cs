using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.Core.Locks.DetachedLeases;

/// <summary>
/// Serializes and parses lease handles. A version 1 handle is the URL-safe Base64 encoding of the byte 1, the data of each lock (type,
/// secret, TTL in ticks, fencing token, name and owner), and a four-byte checksum. The checksum distinguishes a truncated or mistyped
/// handle from a handle whose lease no longer exists. It isn't a signature: a forged handle can be parsed, but it doesn't match any lease.
/// </summary>
/// <remarks>
/// Version 2 adds the minimum hold time in ticks to each lock, and is written only if a lock has one. Library versions that don't support
/// a minimum hold time reject such a handle, so they can't release its lock too early.
/// </remarks>
internal static class LeaseHandleFormat
{
    private const byte Version = 1;
    private const byte VersionWithMinHold = 2;
    private const int ChecksumBytes = 4;

    public static LeaseHandle Write(IReadOnlyList<DetachedGrant> grants)
    {
        var hasMinHold = grants.Any(static grant => grant.MinHold is not null);
        using var bytes = new MemoryStream();
        using (var writer = new BinaryWriter(bytes, Encoding.UTF8, leaveOpen: true))
        {
            writer.Write(hasMinHold ? VersionWithMinHold : Version);
            foreach (var grant in grants)
                WriteGrant(writer, grant, includeMinHold: hasMinHold);
        }

        var checksum = ComputeChecksum(GetWrittenBytes(bytes));
        bytes.Write(checksum);
        return new LeaseHandle(Base64Url.EncodeToString(GetWrittenBytes(bytes)));
    }

    /// <exception cref="ArgumentException">
    /// The text is not a handle of this version, or is truncated or altered. The message does not include it.
    /// </exception>
    public static IReadOnlyList<DetachedGrant> Read(LeaseHandle handle)
    {
        ArgumentNullException.ThrowIfNull(handle);
        try
        {
            var bytes = Base64Url.DecodeFromChars(handle.Value);
            if (HasValidChecksum(bytes))
                return ReadGrants(bytes.AsMemory(0, bytes.Length - ChecksumBytes));
        }
        catch (Exception exception) when (exception is FormatException or IOException or ArgumentException or OverflowException)
        {
            throw CreateInvalidHandleException(exception);
        }

        throw CreateInvalidHandleException(inner: null);
    }

    private static void WriteGrant(BinaryWriter writer, DetachedGrant grant, bool includeMinHold)
    {
        writer.Write(grant.Kind);
        writer.Write(grant.Secret.Span);
        writer.Write7BitEncodedInt64(grant.Ttl.Ticks);
        writer.Write7BitEncodedInt64(grant.Token.Value);
        writer.Write(grant.Name.Value);
        writer.Write(grant.Owner ?? "");
        if (includeMinHold)
            writer.Write7BitEncodedInt64(grant.MinHold?.Ticks ?? 0);
    }

    private static ReadOnlySpan<byte> GetWrittenBytes(MemoryStream stream) => stream.GetBuffer().AsSpan(0, (int)stream.Length);

    private static bool HasValidChecksum(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length <= ChecksumBytes)
            return false;

        var expected = ComputeChecksum(bytes[..^ChecksumBytes]);
        return expected.SequenceEqual(bytes[^ChecksumBytes..]);
    }

    private static List<DetachedGrant> ReadGrants(ReadOnlyMemory<byte> bytes)
    {
        using var reader = new BinaryReader(new ReadOnlyMemoryStream(bytes), Encoding.UTF8);
        var version = reader.ReadByte();
        if (version is not (Version or VersionWithMinHold))
            throw new FormatException("The handle has an unsupported version.");

        var grants = new List<DetachedGrant>();
        while (reader.BaseStream.Position < reader.BaseStream.Length)
            grants.Add(ReadGrant(reader, version));
        if (grants.Count is 0 or > ILockProvider.MaxLocks)
            throw new FormatException("The handle contains no locks or too many locks.");
        return grants;
    }

    private static DetachedGrant ReadGrant(BinaryReader reader, byte version)
    {
        var kind = reader.ReadString();
        var secret = reader.ReadBytes(DetachedGrant.SecretBytes);
        var ttl = TimeSpan.FromTicks(reader.Read7BitEncodedInt64());
        var token = new FencingToken(reader.Read7BitEncodedInt64());
        var name = new LockName(reader.ReadString());
        var owner = reader.ReadString();
        var minHoldTicks = version == VersionWithMinHold ? reader.Read7BitEncodedInt64() : 0;

        // LeaseOptions throws if a value is invalid, so a handle is subject to the same limits as a lock's options.
        var options = new LeaseOptions
        {
            Ttl = ttl,
            Owner = owner.Length > 0 ? owner : null,
            MinHold = minHoldTicks != 0 ? TimeSpan.FromTicks(minHoldTicks) : null,
        };
        if (secret.Length != DetachedGrant.SecretBytes || !KindSuffix.IsValid(kind))
            throw new FormatException("The handle contains an unknown kind of lock.");

        return new DetachedGrant(name, kind, options.Owner, ttl, token, secret, options.MinHold);
    }

    private static ReadOnlySpan<byte> ComputeChecksum(ReadOnlySpan<byte> bytes) => SHA256.HashData(bytes).AsSpan(0, ChecksumBytes);

    private static ArgumentException CreateInvalidHandleException(Exception? inner) => new(
        "This is not a lease handle of this version, or it was truncated or altered. Pass the text that DetachAsync returned without changes.",
        "handle",
        inner);
}
