namespace RedisLocking.Tests.Permits.FastPaths;

/// <summary>Represents a call of a script in <c>Permits/</c>, or of one Redis command if <paramref name="Script"/> is <c>command</c>.</summary>
internal sealed record ScriptCall(string Script, string[] Keys, string[] Arguments)
{
    public override string ToString() => $"{Script} [{string.Join(' ', Keys)}] {string.Join(' ', Arguments)}";
}

/// <summary>Generates random calls on a few semaphores and reader-writer locks.</summary>
internal sealed class ScriptHistory(int seed)
{
    private const string Session = "0123456789abcdef01234567";
    private const string HandoffWindow = "1000";
    private const string QueueTtl = "3000";
    private const string Channels = "unused:wake:";

    private static readonly string[] Locks = ["{two}", "{seven}", "{catalog}", "{prices}"];

    private readonly Random _random = new(seed);
    private readonly List<(string Lock, string Id)> _leases = [];
    private readonly string _counter = seed % 8 == 0 ? "token:expiring" : "token";
    private int _sequence;

    public long NowMicroseconds { get; private set; } = 1_800_000_000_000_000;

    public string[] AllKeys => [_counter, .. Locks, .. Locks.Select(GetQueue)];

    public ScriptCall Next()
    {
        // The steps divide the TTLs, so that calls also occur exactly when a lease expires.
        NowMicroseconds += OneOf(0, 0, 0, 0, 1, 100_000, 100_000, 500_000);
        if (_leases.Count == 0)
            return Acquire();

        var (name, id) = _leases[_random.Next(_leases.Count)];
        string[] keys = [name, GetQueue(name), _counter];
        return _random.Next(100) switch
        {
            < 42 => Acquire(),
            < 84 => Release(),
            < 88 => new("renew", [name], [NextTtl(), id]),
            < 91 => new("ask", keys, [id, NextTtl(), "1", "0", HandoffWindow, Channels, QueueTtl, "2"]),
            < 95 => new("leave", keys, [id, HandoffWindow, Channels]),
            < 97 when id.EndsWith('w') => new("downgrade", keys, [id, AddLease(name, "r"), NextTtl(), HandoffWindow, Channels]),
            _ => ChangeKey(name),
        };
    }

    private static string GetQueue(string name) => name + ":queue";

    private ScriptCall Acquire()
    {
        string[] names = _random.GetItems(Locks, OneOf(1, 1, 1, 2, 4));
        string[] ids = [.. names.Select(name => AddLease(name, NextKind(name)) + OneOf("", "", "?"))];
        var providerStartTime = OneOf("1", "2", "3");
        return new("acquire", GetBatchKeys(names), [NextTtl(), "1", HandoffWindow, Channels, providerStartTime, QueueTtl, .. ids]);
    }

    private ScriptCall Release()
    {
        var leases = _random.GetItems(_leases.ToArray(), OneOf(1, 1, 1, 3));
        _leases.RemoveAll(lease => leases.Contains(lease));
        return new("release", GetBatchKeys([.. leases.Select(lease => lease.Lock)]), [HandoffWindow, Channels, .. leases.Select(lease => lease.Id)]);
    }

    private ScriptCall ChangeKey(string name) => OneOf<ScriptCall>(
        new("command", [name], ["SET", $"v1/machine/1/other/1@{Session}", "PX", "1000"]),
        new("command", [name], ["SET", "foreign data", "PX", "500"]),
        new("command", [$"session:{Session}"], ["SET", "open", "PX", "5000"]),
        new("command", [name], ["DEL"]),
        new("command", [_counter], ["DEL"]));

    private string NextKind(string name)
    {
        // Sometimes use another lock type or number of permits.
        if (_random.Next(15) == 0)
            return OneOf("r", "w", "s1", "s3", "s100000");

        var reader = _leases.FindLast(lease => lease.Lock == name && lease.Id.EndsWith('r')).Id;
        var upgrade = reader is null ? "u1" : "u" + reader.Split('/')[^1].TrimEnd('r');
        return name switch
        {
            "{two}" => "s2",
            "{seven}" => "s7",
            "{catalog}" => "r",
            _ => OneOf("r", "r", "r", "w", upgrade),
        };
    }

    private string AddLease(string name, string kind)
    {
        _sequence++;
        var id = PermitStore.CreateLeaseId("process", $"{_sequence}{kind}");
        _leases.Add((name, id));
        return id;
    }

    private string[] GetBatchKeys(string[] names) => [_counter, .. names, .. names.Select(GetQueue)];

    private string NextTtl() => OneOf("500", "2000", "8000", "8000");

    private T OneOf<T>(params T[] values) => values[_random.Next(values.Length)];
}
