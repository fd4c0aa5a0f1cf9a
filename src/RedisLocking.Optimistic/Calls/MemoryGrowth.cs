using System.Runtime.InteropServices;

namespace RedisLocking.Optimistic.Calls;

/// <summary>Represents an estimate of the persistent memory that a call can add to Redis.</summary>
/// <param name="Bytes">The number of bytes, which is 0 for a call that only reads or deletes.</param>
/// <param name="IsIndex">Whether the memory is for the index that listing requires.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct MemoryGrowth(long Bytes, bool IsIndex = false)
{
    // The overhead in Redis for a key, its group, and its entries in the index, the history and the list of lifetimes.
    private const int OverheadBytes = 512;
    private const int CopiesOfKey = 4;

    /// <summary>Estimates the bytes for a new key. The Redis allocator rounds the size of a value up by as much as a quarter.</summary>
    public static long EstimateForKey(string key, int valueBytes = 0) => OverheadBytes + (CopiesOfKey * key.Length) + valueBytes + (valueBytes / 4);
}
