using System.Text;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Creates and parses the keys of layout version 1. The key of a lock is <c>prefix:{name}</c>. The name is the hash tag, so all keys of a lock are in
/// the same slot. Braces and <c>%</c> in a name are percent-encoded, so that different names never have the same key.
/// </summary>
internal sealed class KeySpace(string prefix)
{
    private readonly RedisKey _counter = prefix + ":token";
    private readonly byte[] _lockKeyPrefix = Encoding.UTF8.GetBytes(prefix + ":{");

    /// <summary>Gets two keys whose hash slots are far apart. They're used, without being accessed, to probe whether the server has hash slots.</summary>
    public RedisKey[] CrossSlotProbeKeys => [prefix + ":token:{3}", prefix + ":token:{0}"];

    /// <summary>
    /// Gets two keys that have different hash tags but the same slot. They're used to probe whether the server hashes keys like Redis Cluster.
    /// </summary>
    public RedisKey[] SameSlotProbeKeys => [prefix + ":token:{a}", GetSlotCounter(GetSlot("a"), isCluster: true)];

    /// <summary>Gets a key that never exists, which is used to probe whether a command is allowed.</summary>
    public RedisKey NonexistentKey => prefix + ":{a}:none";

    /// <summary>Gets the key that stores the reports of long waits for deadlock detection.</summary>
    public RedisKey WaitsKey { get; } = prefix + ":waits";

    /// <summary>
    /// Gets the prefix of the wake channels, which are the per-process pub/sub channels on which scripts notify waiters. A process appends the random
    /// part of its lease IDs.
    /// </summary>
    public string WakeChannelPrefix { get; } = prefix + ":wake:";

    /// <summary>
    /// Gets the channel on which all processes receive forced releases. It can't collide with a wake channel, because the random
    /// part of a lease ID is longer.
    /// </summary>
    public string ForcedChannel { get; } = prefix + ":wake:forced";

    /// <summary>Gets the channel on which all processes are notified that a quorum lock with waiters was released.</summary>
    public string FreedChannel { get; } = prefix + ":wake:freed";

    /// <summary>Gets the prefix of the election channels, which is followed by the key of the lock.</summary>
    public string LeaderChannelPrefix { get; } = prefix + ":wake:leader:";

    /// <summary>Gets the index at which the name starts in the key of a lock.</summary>
    private int NameOffset => prefix.Length + ":{".Length;

    public LockKeys ForLock(LockName name) => new(this, name);

    /// <summary>
    /// Returns the keys of a session, which <c>Scripting/session.lua</c> derives from the values of locks. The key has no hash tag,
    /// so it can't collide with a lock.
    /// </summary>
    public LockKeys ForSession(string id) => new(this, new LockName("session:" + id)) { Lock = $"{prefix}:session:{id}" };

    /// <summary>
    /// Returns the keys of a session on a server with hash slots. Like a lock, the key is in the slot of its name, but it doesn't
    /// appear in lock listings.
    /// </summary>
    public LockKeys ForSessionInSlot(LockName name) => new(this, name) { Lock = $"{prefix}:session:{{{name.Value}}}" };

    /// <summary>
    /// Returns the keys of the lock that has the specified main key. Unlike <see cref="TryParseLockKey"/>, this method assumes that the key is valid.
    /// </summary>
    public LockKeys FromKey(string lockKey) => new(this, Unescape(lockKey[NameOffset..^1]));

    /// <summary>
    /// Returns a pattern that matches the keys of all locks whose names start with <paramref name="namePrefix"/>, which can contain any characters.
    /// </summary>
    public string GetLockPattern(string namePrefix) => $"{EscapeGlob(prefix)}:{{{EscapeGlob(Escape(namePrefix))}*}}";

    /// <summary>
    /// Returns a pattern that matches the queues of all locks whose names start with <paramref name="namePrefix"/>. A queue exists
    /// only while a process is waiting.
    /// </summary>
    public string GetQueuePattern(string namePrefix) => GetLockPattern(namePrefix) + LockKeys.QueueSuffix;

    /// <summary>Returns the keys of the lock that a queue belongs to, or null if <paramref name="key"/> isn't a queue key.</summary>
    public LockKeys? TryParseQueueKey(string key) =>
        key.EndsWith(LockKeys.QueueSuffix, StringComparison.Ordinal) ? TryParseLockKey(key[..^LockKeys.QueueSuffix.Length]) : null;

    /// <summary>Returns the keys of a lock, or null if <paramref name="key"/> isn't a lock key such as <c>prefix:{order:42}</c>.</summary>
    public LockKeys? TryParseLockKey(string key)
    {
        var hasName = key.Length > NameOffset + "}".Length;
        var endsAtFirstClosingBrace = hasName && key.IndexOf('}', StringComparison.Ordinal) == key.Length - 1;
        if (!endsAtFirstClosingBrace)
            return null;

        try
        {
            // Recreating the key verifies its prefix and its percent-encoding.
            var keys = ForLock(Unescape(key[NameOffset..^1]));
            return keys.Lock == key ? keys : null;
        }
        catch (ArgumentException)
        {
            return null; // The key doesn't contain a valid lock name.
        }
    }

    /// <summary>Returns the key of a lock in UTF-8, which takes half the memory of a string.</summary>
    public byte[] GetLockKey(LockName name)
    {
        var escaped = Escape(name.Value);
        var key = new byte[_lockKeyPrefix.Length + Encoding.UTF8.GetByteCount(escaped) + 1];
        _lockKeyPrefix.CopyTo(key, 0);
        Encoding.UTF8.GetBytes(escaped, key.AsSpan(_lockKeyPrefix.Length));
        key[^1] = (byte)'}';
        return key;
    }

    /// <summary>
    /// Returns the key of the fencing token counter for a lock. A single server has one counter. A Cluster has one per hash slot, so that it's on the
    /// same node as its locks. <c>ScriptRunner.GetCounterKey</c> also handles a server that requires equal hash tags.
    /// </summary>
    public RedisKey GetCounter(LockName name, bool isCluster) => isCluster ? GetSlotCounter(GetSlot(name), isCluster) : _counter;

    /// <summary>Returns the key of the fencing token counter for a hash slot, or the only counter if the server isn't a Cluster.</summary>
    public RedisKey GetSlotCounter(int slot, bool isCluster) => isCluster ? $"{prefix}:token:{{{HashSlot.GetTag(slot)}}}" : _counter;

    /// <summary>
    /// Returns the key of a per-lock fencing token counter, for a server that requires equal hash tags. <c>Scripting/token.lua</c>
    /// sets a TTL on keys with this suffix.
    /// </summary>
    public RedisKey GetLockCounter(LockName name) => $"{prefix}:token:{{{Escape(name.Value)}}}:expiring";

    /// <summary>Returns the key that is written before waiting for replicas. In a Cluster, it includes the specified hash tag.</summary>
    public RedisKey GetAcksKey(string? tag) => tag is null ? prefix + ":acks" : $"{prefix}:acks:{{{tag}}}";

    /// <summary>Returns the hash slot of all keys of a lock.</summary>
    public static int GetSlot(LockName name) => HashSlot.FromTag(Encoding.UTF8.GetBytes(Escape(name.Value)));

    public static string EscapeGlob(string text)
    {
        var escaped = new StringBuilder(text.Length);
        foreach (var character in text)
        {
            if (character is '*' or '?' or '[' or ']' or '\\')
                escaped.Append('\\');
            escaped.Append(character);
        }

        return escaped.ToString();
    }

    private static string Unescape(string name) => name
        .Replace("%7D", "}", StringComparison.Ordinal)
        .Replace("%7B", "{", StringComparison.Ordinal)
        .Replace("%25", "%", StringComparison.Ordinal);

    private static string Escape(string name)
    {
        if (name.AsSpan().IndexOfAny("%{}") < 0)
            return name;

        return name
            .Replace("%", "%25", StringComparison.Ordinal)
            .Replace("{", "%7B", StringComparison.Ordinal)
            .Replace("}", "%7D", StringComparison.Ordinal);
    }
}
