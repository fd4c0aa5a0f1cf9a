using System.Text;

namespace RedisLocking.Optimistic;

/// <summary>Defines the rules for keys that all stores share.</summary>
internal static class EntryNames
{
    /// <summary>
    /// Returns the group of a key, or null if it has none. Like a Redis Cluster hash tag, the group is the text in the first pair of
    /// braces.
    /// </summary>
    public static string? FindGroup(string key)
    {
        var open = key.IndexOf('{', StringComparison.Ordinal);
        var close = open < 0 ? -1 : key.IndexOf('}', open + 1);
        return close > open + 1 ? key[(open + 1)..close] : null;
    }

    /// <exception cref="ArgumentException">The name isn't a valid sequence name.</exception>
    public static void ThrowIfInvalidSequenceName(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        var bytes = Encoding.UTF8.GetByteCount(name);
        if (bytes is 0 or > StoreLimits.MaxKeyBytes)
            throw new ArgumentException($"A sequence name must be 1 to 1,024 bytes of UTF-8; this one has {bytes}.", nameof(name));
    }

    public static string FormatNotComparableMessage(string key, string kind, ComparisonTarget target) =>
        $"The value of '{key}' is {kind}, which is neither greater nor less than {(target == ComparisonTarget.Text ? "a string" : "a number")}. "
        + "Nothing was changed.";
}
