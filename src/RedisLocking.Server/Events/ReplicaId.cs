using System.Buffers.Binary;
using System.Security.Cryptography;

namespace RedisLocking.Server.Events;

/// <summary>
/// Creates and reads the 16-byte ID at the start of each message between service instances. The ID identifies the sender and its logical Redis database.
/// </summary>
internal static class ReplicaId
{
    public const int Length = 16;

    private const int DatabaseOffset = 12;

    public static byte[] Create(int database)
    {
        var id = RandomNumberGenerator.GetBytes(Length);
        BinaryPrimitives.WriteInt32BigEndian(id.AsSpan(DatabaseOffset), database);
        return id;
    }

    public static int GetDatabase(ReadOnlySpan<byte> id) => BinaryPrimitives.ReadInt32BigEndian(id[DatabaseOffset..]);
}
