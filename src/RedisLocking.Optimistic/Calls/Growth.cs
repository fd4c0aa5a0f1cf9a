using System.Runtime.InteropServices;

namespace RedisLocking.Optimistic.Calls;

/// <summary>An estimate of the memory that a call may add to Redis for good.</summary>
/// <param name="Bytes">The memory. 0 for a call that only reads or removes.</param>
/// <param name="IsIndex">Whether it is for the index, without which entries cannot be listed.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct Growth(long Bytes, bool IsIndex = false)
{
    // The records of Redis for a key, for its group, and for its place in the index, the history and the list of lifetimes.
    private const int Records = 512;
    private const int CopiesOfKey = 4;

    /// <summary>The bytes of a new key. The allocator of Redis rounds a value up by as much as a quarter.</summary>
    public static long OfKey(string key, int valueBytes = 0) => Records + (CopiesOfKey * key.Length) + valueBytes + (valueBytes / 4);
}
