using System.Buffers.Binary;
using System.Security.Cryptography;

namespace RedisLocking.Server.Events;

/// <summary>
/// Creates and reads the 16-byte ID at the start of each message between service instances. The ID identifies the sender and its logical Redis database.
/// </summary>
/// <remarks>
/// The ID is marked as a version 8 (custom layout) <see cref="Guid"/>, because an instance of version 0.14.0 reads the database only from such an ID.
/// </remarks>
internal static class ReplicaId
{
    public const int Length = 16;

    // In Guid.ToByteArray, the version is in the upper four bits of this byte.
    private const int VersionOffset = 7;
    private const int DatabaseOffset = 12;
    private const int CustomLayoutVersion = 8;

    public static byte[] Create(int database)
    {
        var id = RandomNumberGenerator.GetBytes(Length);
        id[VersionOffset] = (byte)((CustomLayoutVersion << 4) | (id[VersionOffset] & 0x0F));
        BinaryPrimitives.WriteInt32BigEndian(id.AsSpan(DatabaseOffset), database);
        return id;
    }

    public static int GetDatabase(ReadOnlySpan<byte> id) => BinaryPrimitives.ReadInt32BigEndian(id[DatabaseOffset..]);
}
