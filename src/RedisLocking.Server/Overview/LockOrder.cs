using System.Collections.Frozen;

namespace RedisLocking.Server.Overview;

/// <summary>Defines the sort orders for lists of locks. Ties are ordered by name.</summary>
internal static class LockOrder
{
    public const string Default = "waiters";

    /// <summary>The valid values, for error messages. A leading minus sign reverses the order.</summary>
    public const string ValidValues = "\"waiters\", \"name\", \"holder\" or \"age\", optionally with a leading minus sign";

    /// <summary>The valid values, as a regular expression.</summary>
    public const string Pattern = "^-?(waiters|name|holder|age)$";

    private static readonly FrozenDictionary<string, Comparison<IndexedLock>> Orders = new Dictionary<string, Comparison<IndexedLock>>(StringComparer.Ordinal)
    {
        [Default] = (left, right) => right.Waiters.CompareTo(left.Waiters),
        ["name"] = (_, _) => 0, // All locks tie, so they're ordered by name.
        ["holder"] = (left, right) => NameOrder.Compare(left.HolderText, right.HolderText),
        ["age"] = (left, right) => left.Since.CompareTo(right.Since),
    }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>Returns the order with the given name, or null if there is none.</summary>
    public static IComparer<IndexedLock>? Find(string text)
    {
        var isReversed = text.StartsWith('-');
        var orderName = isReversed ? text[1..] : text;
        if (!Orders.TryGetValue(orderName, out var order))
            return null;
        if (isReversed)
            return Comparer<IndexedLock>.Create((left, right) => Compare(right, left));
        return Comparer<IndexedLock>.Create(Compare);

        int Compare(IndexedLock left, IndexedLock right)
        {
            var difference = order(left, right);
            return difference != 0 ? difference : NameOrder.Compare(left.Name, right.Name);
        }
    }
}
