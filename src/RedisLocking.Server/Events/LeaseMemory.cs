using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace RedisLocking.Server.Events;

/// <summary>
/// Stores a value for each recent lease, in two generations. The key is a 64-bit hash of the lease ID, so the cache uses at most 5 MB. This type isn't
/// thread-safe.
/// </summary>
internal sealed class LeaseMemory<T>
    where T : struct
{
    /// <summary>The number of leases in a generation, which is the minimum number that is retained.</summary>
    public const int Least = 50_000;

    private Dictionary<long, T> _before = [];
    private Dictionary<long, T> _now = [];

    public void Note(string leaseId, T value)
    {
        if (_now.Count >= Least)
        {
            (_before, _now) = (_now, _before);
            _now.Clear();
        }

        _now[KeyOf(leaseId)] = value;
    }

    public T? Find(string leaseId)
    {
        var key = KeyOf(leaseId);
        return _now.TryGetValue(key, out var value) || _before.TryGetValue(key, out value) ? value : null;
    }

    /// <summary>Removes and returns the value of a lease, or returns null if there is none.</summary>
    public T? Take(string leaseId)
    {
        var key = KeyOf(leaseId);
        var isRemoved = _now.Remove(key, out var value) || _before.Remove(key, out value);
        return isRemoved ? value : null;
    }

    private static long KeyOf(string leaseId)
    {
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(MemoryMarshal.AsBytes(leaseId.AsSpan()), digest);
        return BinaryPrimitives.ReadInt64LittleEndian(digest);
    }
}
