using System.Text;
using RedisLocking.Connections;
using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.Keys;

/// <summary>
/// Builds the Redis key names for layout version 1. An entry has the key <c>prefix:{tag}:key</c>, where the tag is the configured partition
/// or the text in the first pair of braces of the entry's key. If there is neither, the key is <c>prefix:{key}</c>, so the whole key
/// determines the hash slot. In that case, braces and <c>%</c> are percent-encoded so that different entries never share a key.
/// </summary>
internal sealed class StoreKeys(string prefix, string? partition, ClusterDetection cluster)
{
    public StoreKey GetEntryKey(string key)
    {
        var tag = partition ?? EntryNames.FindGroup(key);
        return tag is null ? UseKeyAsTag(key, $"{prefix}:") : new StoreKey(key, $"{prefix}:{{{tag}}}:{key}", tag);
    }

    public StoreKey GetGroupKey(string name) => partition is null
        ? new(name, $"{prefix}:group:{{{name}}}", name)
        : new(name, $"{prefix}:group:{{{partition}}}:{name}", partition);

    public StoreKey GetSequenceKey(string name) => UseKeyAsTag(name, $"{prefix}:sequence:");

    /// <summary>
    /// Returns a placeholder key that routes a call to the hash slot of a range. The key is never created. Without a partition, a range maps to
    /// one slot only if it's a single key, a group, or a prefix that contains a complete hash tag. For other ranges, the tag is empty.
    /// </summary>
    public StoreKey GetRangeKey(KeyRange range)
    {
        var name = range.GroupName ?? GetKeyPattern(range);
        var tag = partition ?? FindTag(range);
        return new(name, $"{prefix}:list:{{{tag}}}", tag);
    }

    /// <summary>Returns the key that stores the progress of a scan that builds the index of a range (see <c>Listing/build.lua</c>).</summary>
    public StoreKey GetBuildProgressKey(StoreKey range, string scan) => range with { Text = $"{prefix}:build:{{{range.Tag}}}:{scan}" };

    /// <summary>Wraps a key that matched <see cref="ScanPattern"/>. The key might belong to another client, in which case it might have no tag.</summary>
    public static StoreKey FromScannedKey(string key) => new(key, key, HashSlot.ExtractTag(key));

    /// <summary>Gets the SCAN pattern that matches the keys of all entries.</summary>
    public string ScanPattern => EscapeGlob(partition is null ? $"{prefix}:{{" : $"{prefix}:{{{partition}}}:") + "*";

    /// <summary>Gets the prefix of every key.</summary>
    public string Prefix => prefix;

    /// <summary>Gets the hash tag that all entries share, or null if the tag is derived from each entry's key.</summary>
    public string? Partition => partition;

    /// <summary>Wraps the Redis key of a lock or a session, which the lock provider has already built.</summary>
    public static StoreKey GetLockKey(LockName name, string key) => new(name.Value, key, HashSlot.ExtractTag(key));

    /// <summary>
    /// Returns the key that stores the current revision of the store. A standalone server has one such key. A Cluster has one for each hash
    /// slot, so that a script can access it together with the entries.
    /// </summary>
    /// <param name="slotKey">Any key in the hash slot, or null if the server has no hash slots.</param>
    /// <exception cref="ArgumentException">
    /// The server requires equal hash tags, and no partition is configured. Each tag would then need a separate revision key, which would
    /// remain after its entries are deleted.
    /// </exception>
    public string GetRevisionKey(StoreKey? slotKey)
    {
        if (slotKey is not { } key)
            return $"{prefix}:revision";

        if (cluster.NeedsEqualTags && partition is null)
        {
            throw new ArgumentException(
                "The server is sharded, but does not use Redis Cluster hash slots. "
                + $"Set {nameof(RedisStoreOptions)}.{nameof(RedisStoreOptions.Partition)} to store all entries on one shard.");
        }

        return $"{prefix}:revision:{{{GetSharedTag(key)}}}";
    }

    /// <summary>Returns the channel on which the scripts notify watchers of changes (see <c>History/keep.lua</c>).</summary>
    public string GetChangeChannel(StoreKey? slotKey) => GetRevisionKey(slotKey) + ":changed";

    /// <summary>
    /// Returns the key that records the last write in a lane, so that Redis can detect duplicates. A lane is a series of calls that one client
    /// sends one at a time (see <c>Calls/record.lua</c>).
    /// </summary>
    public string GetLaneKey(string clientAndLane, StoreKey? slotKey) =>
        slotKey is { } key ? $"{prefix}:call:{{{GetSharedTag(key)}}}:{clientAndLane}" : $"{prefix}:call:{clientAndLane}";

    // Returns a tag that the server accepts in the same script call as the key. Where possible, all keys in a hash slot share one tag.
    private string GetSharedTag(StoreKey key) => cluster.NeedsEqualTags ? key.Tag : HashSlot.GetTag(key.Slot);

    private static string GetKeyPattern(KeyRange range) => range.IsSingle ? range.KeyPrefix! : range.KeyPrefix + "*";

    // Returns an empty string if the range doesn't map to one hash slot.
    private string FindTag(KeyRange range)
    {
        if (range.GroupName is { } group)
            return group;
        if (range.IsSingle)
            return GetEntryKey(range.KeyPrefix!).Tag;
        return EntryNames.FindGroup(range.KeyPrefix!) ?? "";
    }

    private static string EscapeGlob(string text) =>
        string.Concat(text.Select(character => character is '*' or '?' or '[' or ']' or '^' or '\\' ? $"\\{character}" : character.ToString()));

    private static StoreKey UseKeyAsTag(string key, string keyPrefix)
    {
        var tag = key
            .Replace("%", "%25", StringComparison.Ordinal)
            .Replace("{", "%7B", StringComparison.Ordinal)
            .Replace("}", "%7D", StringComparison.Ordinal);
        return new(key, $"{keyPrefix}{{{tag}}}", tag);
    }
}

/// <summary>Represents a key of the application and its key in Redis.</summary>
/// <param name="Name">The application's key.</param>
/// <param name="Text">The key in Redis.</param>
/// <param name="Tag">The hash tag.</param>
internal readonly record struct StoreKey(string Name, string Text, string Tag)
{
    public int Slot => HashSlot.FromTag(Encoding.UTF8.GetBytes(Tag));
}
