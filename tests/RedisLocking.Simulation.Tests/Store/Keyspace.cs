using System.Globalization;

namespace RedisLocking.Simulation.Tests.Store;

/// <summary>
/// Simulates the keys of a server and the commands that the lock scripts call. A reply is null, a <see cref="long"/>, a string, an array of replies,
/// a <see cref="Status"/>, or an <see cref="ErrorReply"/>. <see cref="StoreTests"/> compares this class with Redis.
/// </summary>
internal sealed partial class Keyspace(IHost host)
{
    private static readonly Status Ok = new("OK");
    private static readonly ErrorReply WrongType = new("WRONGTYPE Operation against a key holding the wrong kind of value");
    private static readonly ErrorReply OutOfMemory = new("OOM command not allowed when used memory > 'maxmemory'.");
    private static readonly ErrorReply NoReplicas = new("NOREPLICAS Not enough good replicas to write.");

    private Dictionary<string, Entry> _keys = [];
    private bool _hasWritten;

    /// <summary>Gets or sets a value indicating whether <c>maxmemory</c> is reached. A script can then add data only after its first write.</summary>
    public bool IsFull { get; set; }

    /// <summary>
    /// Gets or sets a value indicating whether all writes are rejected, as when there are too few replicas for <c>min-replicas-to-write</c>.
    /// </summary>
    public bool LacksReplicas { get; set; }

    public long Now => host.Microseconds / 1000;

    public Entry? this[string key]
    {
        get => _keys.TryGetValue(key, out var entry) && entry.Ends >= Now ? entry : null;
        set
        {
            if (value is null)
                _keys.Remove(key);
            else
                _keys[key] = value;
            host.OnChanged(key, value);
        }
    }

    public Dictionary<string, Entry> Snapshot() => new(_keys);

    public void Restore(Dictionary<string, Entry> snapshot)
    {
        var keys = _keys.Keys.Union(snapshot.Keys).ToList();
        _keys = new(snapshot);
        foreach (var key in keys)
            host.OnChanged(key, snapshot.GetValueOrDefault(key));
    }

    /// <summary>Resets the per-call state. Call this method before each script, and before each command outside a script.</summary>
    public void BeginCall() => _hasWritten = false;

    public object? Run(string command, string[] words)
    {
        var addsData = command is "SET" or "APPEND" or "ZADD" or "HMSET";
        var isWrite = addsData || command is "DEL" or "DELIFEQ" or "PEXPIRE" or "ZREM" or "ZPOPMIN" or "ZREMRANGEBYSCORE";
        if (!isWrite)
            return command[0] == 'Z' ? RunSortedSetCommand(command, words) : Read(command, words);
        if (LacksReplicas)
            return NoReplicas;
        if (IsFull && addsData && !_hasWritten)
            return OutOfMemory;
        _hasWritten = true;
        return command[0] == 'Z' ? RunSortedSetCommand(command, words) : Write(command, words);
    }

    private static long ParseInt64(string word) => long.Parse(word, CultureInfo.InvariantCulture);

    private static Entry WithFields(Entry hash, string[] pairs) =>
        hash with { Fields = hash.Fields.SetItems(pairs.Chunk(2).Select(pair => KeyValuePair.Create(pair[0], pair[1]))) };

    private object? Read(string command, string[] words) => command switch
    {
        "GET" => this[words[0]] is { } entry ? entry.Text ?? (object)WrongType : null,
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

    private object? Write(string command, string[] words) => (command, this[words[0]]) switch
    {
        ("DEL", _) => (long)words.Count(Delete),
        ("DELIFEQ", var entry) => entry?.Text == words[1] && Delete(words[0]) ? 1L : 0L,
        ("SET", not null) when words.AsSpan(2).Contains("NX") => null,
        ("SET", _) => Put(words[0], new Entry(words[1], [], words is [_, _, .., "PX", var ttl] ? Now + ParseInt64(ttl) : Entry.Never), Ok),
        ("APPEND", { Text: { } text } entry) => Put(words[0], entry with { Text = text + words[1] }, (long)text.Length + words[1].Length),
        ("HMSET", var entry) => Put(words[0], WithFields(entry ?? new Entry(null, [], Entry.Never), words[1..]), Ok),
        ("PEXPIRE", null) => 0L,
        ("PEXPIRE", var entry) => Put(words[0], ParseInt64(words[1]) > 0 ? entry with { Ends = Now + ParseInt64(words[1]) } : null, 1L),
        _ => throw new NotSupportedException($"The simulated Redis does not support {command} {string.Join(' ', words)}."),
    };

    private long GetTtl(string key) => this[key] switch
    {
        null => -2,
        { Ends: Entry.Never } => -1,
        { } entry => entry.Ends - Now,
    };

    private string GetTypeName(string key) => this[key] switch
    {
        null => "none",
        { Text: null } => "zset",
        _ => "string",
    };

    private object Put(string key, Entry? entry, object reply)
    {
        this[key] = entry;
        return reply;
    }

    private bool Delete(string key)
    {
        if (this[key] is null)
            return false;
        this[key] = null;
        return true;
    }

    private long Publish(string channel, string message)
    {
        host.Publish(channel, message);
        return host.IsSubscribed(channel) ? 1 : 0;
    }
}
