using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace RedisLocking.Server.Events;

/// <summary>
/// Remembers a value for each of the latest leases, in two generations. It keeps 64 bits of a digest in place of the id, so it takes at
/// most 5 MB. It is not thread-safe.
/// </summary>
internal sealed class LeaseMemory<T>
    where T : struct
{
    /// <summary>How many leases are remembered at least.</summary>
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

    public T? Find(string leaseId) => KeyOf(leaseId) is var key && (_now.TryGetValue(key, out var value) || _before.TryGetValue(key, out value)) ? value : null;

    /// <summary>Returns the value and forgets it.</summary>
    public T? Take(string leaseId) => KeyOf(leaseId) is var key && (_now.Remove(key, out var value) || _before.Remove(key, out value)) ? value : null;

    private static long KeyOf(string leaseId)
    {
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(MemoryMarshal.AsBytes(leaseId.AsSpan()), digest);
        return BinaryPrimitives.ReadInt64LittleEndian(digest);
    }
}
