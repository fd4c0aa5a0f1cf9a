namespace RedisLocking.Core.Locks.MultiLocks;

/// <summary>
/// The order in which several locks are taken. It compares the UTF-8 bytes of their names, so that every process and
/// every language uses the same order. UTF-16 code units have this order too, except for surrogates, which UTF-8 sorts
/// above U+E000 to U+FFFF.
/// </summary>
internal static class NameOrder
{
    public static int Compare(string left, string right)
    {
        var same = left.AsSpan().CommonPrefixLength(right);
        return same == left.Length || same == right.Length
            ? left.Length.CompareTo(right.Length)
            : Rank(left[same]).CompareTo(Rank(right[same]));
    }

    private static int Rank(char unit) => char.IsSurrogate(unit) ? unit + char.MaxValue : unit;
}
