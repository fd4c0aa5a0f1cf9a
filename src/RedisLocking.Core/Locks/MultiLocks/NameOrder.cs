namespace RedisLocking.Core.Locks.MultiLocks;

/// <summary>
/// Defines the order in which multiple locks are acquired. Names are ordered by their UTF-8 bytes, so that all processes and languages
/// agree. UTF-16 code units have the same order, except that UTF-8 sorts surrogate pairs after U+E000 to U+FFFF.
/// </summary>
internal static class NameOrder
{
    public static int Compare(string left, string right)
    {
        var commonLength = left.AsSpan().CommonPrefixLength(right);
        var isPrefixOfOther = commonLength == left.Length || commonLength == right.Length;
        if (isPrefixOfOther)
            return left.Length.CompareTo(right.Length);

        return GetSortKey(left[commonLength]).CompareTo(GetSortKey(right[commonLength]));
    }

    // Moves surrogates above all other code units, to match the UTF-8 order.
    private static int GetSortKey(char unit) => char.IsSurrogate(unit) ? unit + char.MaxValue : unit;
}
