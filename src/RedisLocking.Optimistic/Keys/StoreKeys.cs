using System.Text;
using RedisLocking.Connections;
using RedisLocking.Core.Optimistic;
using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.Keys;

/// <summary>
/// The names of all keys, layout version 1. An entry has the key <c>prefix:{tag}:key</c>. The tag is the configured
/// partition, or the text in the first pair of braces of the entry's key. Without either, the key is <c>prefix:{key}</c>,
/// with a hash slot of its own. Braces and <c>%</c> are percent-escaped in this case, so that different entries never
/// share a key.
/// </summary>
internal sealed class StoreKeys(string prefix, string? partition, ClusterDetection cluster)
{
    public StoreKey Entry(string key) =>
        (partition ?? EntryNames.GroupOf(key)) is { } tag ? new(key, $"{prefix}:{{{tag}}}:{key}", tag) : Whole(key, $"{prefix}:");

    public StoreKey Group(string name) => partition is null
        ? new(name, $"{prefix}:group:{{{name}}}", name)
        : new(name, $"{prefix}:group:{{{partition}}}:{name}", partition);

    public StoreKey Sequence(string name) => Whole(name, $"{prefix}:sequence:");

    /// <summary>
    /// A key that never exists, in the hash slot of a range. Without a partition, only a group or a prefix with a whole tag
    /// has one slot. For others, the tag is empty.
    /// </summary>
    public StoreKey Range(KeyRange range)
    {
        var tag = partition ?? range.GroupName ?? (range.IsSingle ? Entry(range.KeyPrefix!).Tag : EntryNames.GroupOf(range.KeyPrefix!)) ?? "";
        return new(range.GroupName ?? (range.IsSingle ? range.KeyPrefix! : range.KeyPrefix + "*"), $"{prefix}:list:{{{tag}}}", tag);
    }

    /// <summary>The key with the last step of a scan that builds the index of a range (see <c>Listing/build.lua</c>).</summary>
    public StoreKey BuildProgress(StoreKey range, string scan) => range with { Text = $"{prefix}:build:{{{range.Tag}}}:{scan}" };

    /// <summary>A key that matches <see cref="Pattern"/>. It may be that of another client, and then need not have a tag.</summary>
    public static StoreKey Found(string key) => new(key, key, HashSlot.TagIn(key));

    /// <summary>The pattern of the keys of all entries, as of SCAN.</summary>
    public string Pattern => Escaped(partition is null ? $"{prefix}:{{" : $"{prefix}:{{{partition}}}:") + "*";

    /// <summary>What every key begins with.</summary>
    public string Prefix => prefix;

    /// <summary>The tag of all entries, or null if each has its own.</summary>
    public string? Partition => partition;

    /// <summary>The key of a lock or a session, as the engine created it.</summary>
    public static StoreKey Lock(LockName name, string key) => new(name.Value, key, HashSlot.TagIn(key));

    /// <summary>
    /// The key of the revision. There is one for each server. In a Cluster there is one for each hash slot, so that it is
    /// in the same slot as its entries.
    /// </summary>
    /// <param name="beside">In a Cluster, a key in that slot.</param>
    /// <exception cref="ArgumentException">The server would need a revision for each tag, which would stay after its entries are gone.</exception>
    public string Revision(StoreKey? beside) => beside switch
    {
        null => $"{prefix}:revision",
        _ when cluster.NeedsEqualTags && partition is null => throw new ArgumentException(
            $"This server has shards, but not the hash slots of Redis Cluster. Set {nameof(RedisStoreOptions)}.{nameof(RedisStoreOptions.Partition)}, which keeps all entries on one shard."),
        { } key => $"{prefix}:revision:{{{SharedTag(key)}}}",
    };

    /// <summary>The channel on which scripts tell the watchers of changes (see <c>History/keep.lua</c>).</summary>
    public string ChangedChannel(StoreKey? beside) => Revision(beside) + ":changed";

    /// <summary>The key of the last call in a client's lane (see <c>Calls/record.lua</c>).</summary>
    public string Lane(string clientAndLane, StoreKey? beside) => beside is { } key ? $"{prefix}:call:{{{SharedTag(key)}}}:{clientAndLane}" : $"{prefix}:call:{clientAndLane}";

    private string SharedTag(StoreKey key) => cluster.NeedsEqualTags ? key.Tag : HashSlot.TagOf(key.Slot);

    private static string Escaped(string text) => string.Concat(text.Select(character => character is '*' or '?' or '[' or ']' or '^' or '\\' ? $"\\{character}" : character.ToString()));

    private static StoreKey Whole(string key, string before)
    {
        var tag = key.Replace("%", "%25", StringComparison.Ordinal).Replace("{", "%7B", StringComparison.Ordinal).Replace("}", "%7D", StringComparison.Ordinal);
        return new(key, $"{before}{{{tag}}}", tag);
    }
}

/// <summary>A key of the application and its key in Redis.</summary>
/// <param name="Name">The application's key.</param>
/// <param name="Text">The key in Redis.</param>
/// <param name="Tag">The hash tag.</param>
internal readonly record struct StoreKey(string Name, string Text, string Tag)
{
    public int Slot => HashSlot.Of(Encoding.UTF8.GetBytes(Tag));
}
