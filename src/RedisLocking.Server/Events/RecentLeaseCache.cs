using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace RedisLocking.Server.Events;

/// <summary>
/// Stores a value for each recent lease, in two generations. When the current generation is full, it replaces the previous one. The key is a 64-bit
/// hash of the lease ID, so the cache uses at most 5 MB. This type isn't thread-safe.
/// </summary>
internal sealed class RecentLeaseCache<T>
    where T : struct
{
    /// <summary>The number of leases in a generation, which is the minimum number that is retained.</summary>
    public const int GenerationSize = 50_000;

    private Dictionary<long, T> _previous = [];
    private Dictionary<long, T> _current = [];

    public void Set(string leaseId, T value)
    {
        if (_current.Count >= GenerationSize)
        {
            (_previous, _current) = (_current, _previous);
            _current.Clear();
        }

        _current[GetKey(leaseId)] = value;
    }

    public T? Find(string leaseId)
    {
        var key = GetKey(leaseId);
        if (_current.TryGetValue(key, out var value) || _previous.TryGetValue(key, out value))
            return value;
        return null;
    }

    /// <summary>Removes and returns the value of a lease, or returns null if there is none.</summary>
    public T? Take(string leaseId)
    {
        var key = GetKey(leaseId);
        if (_current.Remove(key, out var value))
            return value;
        if (_previous.Remove(key, out value))
            return value;
        return null;
    }

    private static long GetKey(string leaseId)
    {
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(MemoryMarshal.AsBytes(leaseId.AsSpan()), digest);
        return BinaryPrimitives.ReadInt64LittleEndian(digest);
    }
}
