using System.Text;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Creates and recognizes all keys, in layout version 1. A lock is <c>prefix:{name}</c>. The name is the hash tag, so all keys of a lock share
/// its slot. Braces and <c>%</c> in a name are percent-escaped, so that two names never give the same key.
/// </summary>
internal sealed class KeySpace(string prefix)
{
    private readonly RedisKey _token = prefix + ":token";
    private readonly byte[] _beforeName = Encoding.UTF8.GetBytes(prefix + ":{");

    /// <summary>Two keys whose hash slots lie far apart. The question whether the server has slots names them, and touches neither.</summary>
    public RedisKey[] InTwoSlots => [prefix + ":token:{3}", prefix + ":token:{0}"];

    /// <summary>Two keys with different hash tags in one slot, for the question whether the server has the slots of Redis Cluster.</summary>
    public RedisKey[] InOneSlot => [prefix + ":token:{a}", TokenOfSlot(SlotOf("a"), cluster: true)];

    /// <summary>A key that never exists, for the question whether a command is allowed.</summary>
    public RedisKey Missing => prefix + ":{a}:none";

    /// <summary>The reports about long waits, for the search for deadlocks.</summary>
    public RedisKey Waits { get; } = prefix + ":waits";

    /// <summary>The beginning of the wake channel of a process. The random part of its lease ids follows.</summary>
    public string WakeChannels { get; } = prefix + ":wake:";

    /// <summary>The channel for locks that were taken away, which all processes receive. The random part of a lease id is longer, so no wake channel has this name.</summary>
    public string ForcedChannel { get; } = prefix + ":wake:forced";

    /// <summary>The channel for locks of a quorum that were freed while a process waited. All processes receive it.</summary>
    public string FreedChannel { get; } = prefix + ":wake:freed";

    /// <summary>The beginning of the channel of an election. The key of the lock follows.</summary>
    public string LeaderChannels { get; } = prefix + ":wake:leader:";

    public LockKeys Of(LockName name) => new(this, name);

    /// <summary>The key of a session, which Scripting/session.lua finds in the values of locks. It has no hash tag, so no lock has the same key.</summary>
    public LockKeys OfSession(string id) => new(this, new LockName("session:" + id)) { Lock = $"{prefix}:session:{id}" };

    /// <summary>A key of a session on a server with hash slots. It has the slot of its name, like a lock, but no listing of locks finds it.</summary>
    public LockKeys OfSessionInSlot(LockName name) => new(this, name) { Lock = $"{prefix}:session:{{{name.Value}}}" };

    /// <summary>The keys of a lock, found by the key of its value.</summary>
    public LockKeys OfKey(string lockKey) => new(this, Unescape(lockKey[(prefix.Length + 2)..^1]));

    /// <summary>A pattern for the keys of all locks with this prefix. The prefix may contain any characters.</summary>
    public string PatternOf(string namePrefix) => $"{EscapeGlob(prefix)}:{{{EscapeGlob(Escape(namePrefix))}*}}";

    /// <summary>Same, for the keys of their queues, which exist only while processes wait.</summary>
    public string PatternOfQueues(string namePrefix) => PatternOf(namePrefix) + LockKeys.QueueSuffix;

    /// <summary>The lock with this queue. Null if the key is not that of a queue.</summary>
    public LockKeys? TryOfQueue(string key) =>
        key.EndsWith(LockKeys.QueueSuffix, StringComparison.Ordinal) ? TryOfKey(key[..^LockKeys.QueueSuffix.Length]) : null;

    /// <summary>The lock with this key. Null if the key is not that of a lock.</summary>
    public LockKeys? TryOfKey(string key)
    {
        if (key.Length <= prefix.Length + 3 || !key.EndsWith('}') || key.IndexOf('}', StringComparison.Ordinal) != key.Length - 1)
            return null;
        try
        {
            var keys = Of(Unescape(key[(prefix.Length + 2)..^1]));
            return keys.Lock == key ? keys : null;
        }
        catch (ArgumentException)
        {
            return null; // The text is not a valid name.
        }
    }

    /// <summary>The key of a lock in UTF-8, which takes half of the memory of a string.</summary>
    public byte[] LockKey(LockName name)
    {
        var escaped = Escape(name.Value);
        var key = new byte[_beforeName.Length + Encoding.UTF8.GetByteCount(escaped) + 1];
        _beforeName.CopyTo(key, 0);
        Encoding.UTF8.GetBytes(escaped, key.AsSpan(_beforeName.Length));
        key[^1] = (byte)'}';
        return key;
    }

    /// <summary>The key of the last token. A server has one. A Cluster has one per hash slot, so that it is on the same node as its locks.</summary>
    public RedisKey Token(LockName name, bool cluster) => cluster ? TokenOfSlot(SlotOf(name), cluster) : _token;

    /// <summary>Same, for a hash slot.</summary>
    public RedisKey TokenOfSlot(int slot, bool cluster) => cluster ? $"{prefix}:token:{{{HashSlot.TagOf(slot)}}}" : _token;

    /// <summary>Same, for a server that needs equal hash tags. Scripting/token.lua lets a key with this end expire.</summary>
    public RedisKey TokenOfLock(LockName name) => $"{prefix}:token:{{{Escape(name.Value)}}}:expiring";

    /// <summary>The key that is written before a wait for replicas, with the hash tag that a Cluster needs.</summary>
    public RedisKey Acks(string? tag) => tag is null ? prefix + ":acks" : $"{prefix}:acks:{{{tag}}}";

    /// <summary>The hash slot of all keys of a lock.</summary>
    public static int SlotOf(LockName name) => HashSlot.Of(Encoding.UTF8.GetBytes(Escape(name.Value)));

    public static string EscapeGlob(string text)
    {
        var escaped = new StringBuilder(text.Length);
        foreach (var character in text)
            escaped.Append(character is '*' or '?' or '[' or ']' or '\\' ? "\\" : "").Append(character);
        return escaped.ToString();
    }

    private static string Unescape(string name) =>
        name.Replace("%7D", "}", StringComparison.Ordinal).Replace("%7B", "{", StringComparison.Ordinal).Replace("%25", "%", StringComparison.Ordinal);

    private static string Escape(string name) =>
        name.AsSpan().IndexOfAny("%{}") < 0
            ? name
            : name.Replace("%", "%25", StringComparison.Ordinal).Replace("{", "%7B", StringComparison.Ordinal).Replace("}", "%7D", StringComparison.Ordinal);
}
