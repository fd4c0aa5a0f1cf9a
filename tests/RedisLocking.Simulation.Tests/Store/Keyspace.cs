using System.Globalization;

namespace RedisLocking.Simulation.Tests.Store;

/// <summary>
/// Simulates the keys of a server and the commands that the lock scripts call. A reply is null, a <see cref="long"/>, a string, an array of replies,
/// a <see cref="Status"/>, or an <see cref="ErrorReply"/>. <see cref="StoreTests"/> compares this class with Redis.
/// </summary>
internal sealed partial class Keyspace(IKeyspaceHost host)
{
    private static readonly Status Ok = new("OK");
    private static readonly ErrorReply WrongType = new("WRONGTYPE Operation against a key holding the wrong kind of value");
    private static readonly ErrorReply OutOfMemory = new("OOM command not allowed when used memory > 'maxmemory'.");
    private static readonly ErrorReply NoReplicas = new("NOREPLICAS Not enough good replicas to write.");

    private Dictionary<string, KeyEntry> _keys = [];
    private bool _hasWritten;

    /// <summary>Gets or sets a value indicating whether <c>maxmemory</c> is reached. A script can then add data only after its first write.</summary>
    public bool IsFull { get; set; }

    /// <summary>
    /// Gets or sets a value indicating whether all writes are rejected, as when there are too few replicas for <c>min-replicas-to-write</c>.
    /// </summary>
    public bool LacksReplicas { get; set; }

    /// <summary>Gets the server's time, in milliseconds.</summary>
    public long Now => host.Microseconds / 1000;

    public KeyEntry? this[string key]
    {
        get => _keys.TryGetValue(key, out var entry) && entry.ExpiresAt >= Now ? entry : null;
        set
        {
            if (value is null)
                _keys.Remove(key);
            else
                _keys[key] = value;
            host.OnChanged(key, value);
        }
    }

    public Dictionary<string, KeyEntry> Snapshot() => new(_keys);

    public void Restore(Dictionary<string, KeyEntry> snapshot)
    {
        var keys = _keys.Keys.Union(snapshot.Keys).ToList();
        _keys = new(snapshot);
        foreach (var key in keys)
            host.OnChanged(key, snapshot.GetValueOrDefault(key));
    }

    /// <summary>Resets the per-call state. Call this method before each script, and before each command outside a script.</summary>
    public void BeginCall() => _hasWritten = false;

    /// <summary>Runs a command and returns its reply. <paramref name="words"/> contains the arguments, which usually start with the key.</summary>
    public object? Run(string command, string[] words)
    {
        var addsData = command is "SET" or "APPEND" or "ZADD" or "HMSET";
        var isWrite = addsData || command is "DEL" or "DELIFEQ" or "PEXPIRE" or "ZREM" or "ZPOPMIN" or "ZREMRANGEBYSCORE";
        var isSortedSetCommand = command[0] == 'Z';
        if (!isWrite)
            return isSortedSetCommand ? RunSortedSetCommand(command, words) : Read(command, words);
        if (LacksReplicas)
            return NoReplicas;
        if (IsFull && addsData && !_hasWritten)
            return OutOfMemory;
        _hasWritten = true;
        return isSortedSetCommand ? RunSortedSetCommand(command, words) : Write(command, words);
    }

    private static long ParseInt64(string word) => long.Parse(word, CultureInfo.InvariantCulture);

    private static KeyEntry WithFields(KeyEntry hash, string[] pairs) =>
        hash with { Fields = hash.Fields.SetItems(pairs.Chunk(2).Select(pair => KeyValuePair.Create(pair[0], pair[1]))) };

    private object? Read(string command, string[] words) => command switch
    {
        "GET" => GetString(words[0]),
        "MGET" => Array.ConvertAll(words, key => (object?)this[key]?.Text),
        "HMGET" => Array.ConvertAll(words[1..], name => (object?)this[words[0]]?.Fields.GetValueOrDefault(name)),
        "EXISTS" => (long)words.Count(key => this[key] is not null),
        "PTTL" => GetTtl(words[0]),
        "TYPE" => new Status(GetTypeName(words[0])),
        "TIME" => new object[] { host.Microseconds / 1_000_000, host.Microseconds % 1_000_000 },
        "INFO" => host.Info,
        "PUBSUB" => new object[] { words[1], host.IsSubscribed(words[1]) ? 1L : 0L },
        "PUBLISH" => Publish(words[0], words[1]),
        _ => throw new NotSupportedException($"The simulated Redis does not support {command}."),
    };

    private object? Write(string command, string[] words)
    {
        var key = words[0];
        var entry = this[key];
        switch (command)
        {
            case "DEL":
                return DeleteAll(words);
            case "DELIFEQ":
                return entry?.Text == words[1] ? DeleteAll([key]) : 0L;
            case "SET" when entry is not null && words.AsSpan(2).Contains("NX"):
                return null;
            case "SET":
                var expiresAt = words is [_, _, .., "PX", var setTtl] ? Now + ParseInt64(setTtl) : KeyEntry.Never;
                this[key] = new KeyEntry(words[1], Members: [], expiresAt);
                return Ok;
            case "APPEND" when entry is { Text: { } text }:
                this[key] = entry with { Text = text + words[1] };
                return (long)text.Length + words[1].Length;
            case "HMSET":
                var hash = entry ?? new KeyEntry(Text: null, Members: [], KeyEntry.Never);
                this[key] = WithFields(hash, words[1..]);
                return Ok;
            case "PEXPIRE":
                if (entry is null)
                    return 0L;

                var ttl = ParseInt64(words[1]);
                this[key] = ttl > 0 ? entry with { ExpiresAt = Now + ttl } : null;
                return 1L;
            default:
                throw new NotSupportedException($"The simulated Redis does not support {command} {string.Join(' ', words)}.");
        }
    }

    private object? GetString(string key) => this[key] switch
    {
        null => null,
        { Text: { } text } => text,
        _ => WrongType,
    };

    private long GetTtl(string key) => this[key] switch
    {
        null => -2,
        { ExpiresAt: KeyEntry.Never } => -1,
        { } entry => entry.ExpiresAt - Now,
    };

    private string GetTypeName(string key) => this[key] switch
    {
        null => "none",
        { Text: null } => "zset",
        _ => "string",
    };

    // Returns the number of keys that existed.
    private long DeleteAll(string[] keys)
    {
        var count = 0L;
        foreach (var key in keys)
        {
            if (this[key] is null)
                continue;

            this[key] = null;
            count++;
        }

        return count;
    }

    private long Publish(string channel, string message)
    {
        host.Publish(channel, message);
        return host.IsSubscribed(channel) ? 1 : 0;
    }
}
