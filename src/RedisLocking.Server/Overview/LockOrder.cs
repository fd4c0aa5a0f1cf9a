using System.Collections.Frozen;

namespace RedisLocking.Server.Overview;

/// <summary>Defines the sort orders for lists of locks. Ties are ordered by name.</summary>
internal static class LockOrder
{
    public const string Default = "waiters";

    /// <summary>The valid values, for error messages. A leading minus sign reverses the order.</summary>
    public const string Allowed = "\"waiters\", \"name\", \"holder\" or \"age\", optionally with a leading minus sign";

    /// <summary>The valid values, as a regular expression.</summary>
    public const string Pattern = "^-?(waiters|name|holder|age)$";

    private static readonly FrozenDictionary<string, Comparison<IndexedLock>> Orders = new Dictionary<string, Comparison<IndexedLock>>(StringComparer.Ordinal)
    {
        [Default] = (one, other) => other.Waiters.CompareTo(one.Waiters),
        ["name"] = (_, _) => 0,
        ["holder"] = (one, other) => NameOrder.Compare(one.Holder, other.Holder),
        ["age"] = (one, other) => one.Since.CompareTo(other.Since),
    }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>Returns the order with the given name, or null if there is none.</summary>
    public static IComparer<IndexedLock>? Find(string text)
    {
        var isReversed = text.StartsWith('-');
        if (!Orders.TryGetValue(isReversed ? text[1..] : text, out var order))
            return null;
        return Comparer<IndexedLock>.Create(isReversed ? (one, other) => Compare(other, one) : Compare);

        int Compare(IndexedLock one, IndexedLock other)
        {
            var difference = order(one, other);
            return difference != 0 ? difference : NameOrder.Compare(one.Name, other.Name);
        }
    }
}
