using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic;

/// <summary>
/// The keys of a store in the order of their UTF-8 bytes, and those of each group. It has the members of the index in Redis
/// (see <c>Transactions/index.lua</c>): <c>k</c> and the key, or <c>g</c>, the group, a closing brace and the key.
/// </summary>
internal sealed class MemoryIndex
{
    private readonly SortedSet<string> _members = new(Comparer<string>.Create(CompareBytes));

    public void Add(string key)
    {
        foreach (var member in MembersOf(key))
            _members.Add(member);
    }

    public void Remove(string key)
    {
        foreach (var member in MembersOf(key))
            _members.Remove(member);
    }

    /// <summary>The keys of a range after a key, or all of them.</summary>
    public IEnumerable<string> Find(KeyRange range, string? after)
    {
        var (kind, end) = range.GroupName is { } group ? ($"g{group}}}", "h") : ("k", "l");
        var first = kind + range.KeyPrefix;
        var from = after is null ? first : kind + after;
        return _members.GetViewBetween(from, end)
            .TakeWhile(member => range.IsSingle ? member == first : member.StartsWith(first, StringComparison.Ordinal))
            .Select(member => member[kind.Length..])
            .SkipWhile(key => key == after);
    }

    private static IEnumerable<string> MembersOf(string key) =>
        EntryNames.GroupOf(key) is { } group ? ["k" + key, $"g{group}}}{key}"] : ["k" + key];

    // UTF-8 has the order of the code points. In UTF-16, surrogates stand before some characters of one unit.
    private static int CompareBytes(string one, string other)
    {
        var same = one.AsSpan().CommonPrefixLength(other);
        return same == one.Length || same == other.Length ? one.Length.CompareTo(other.Length) : Order(one[same]).CompareTo(Order(other[same]));

        static int Order(char unit) => char.IsSurrogate(unit) ? unit + char.MaxValue : unit;
    }
}
