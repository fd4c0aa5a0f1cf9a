namespace RedisLocking.TestWorker.Campaign;

/// <summary>Randomly combines all features that the topology supports on five lock names. A quorum supports only mutexes, without sessions.</summary>
internal sealed class LockChooser(Random random, CampaignOptions options)
{
    private static readonly string[] Owners = ["ann", "bob"];

    private LeaseOptions DefaultOptions => new() { Ttl = options.Ttl };

    // MaxHold is just above the TTL, so even the first renewal is shortened. All callers use the same value, because a local handoff requires equal options.
    private LeaseOptions WithMaxHold => new() { Ttl = options.Ttl, MaxHold = options.Ttl * 1.1 };

    public LockChoice Next() => random.Next(100) switch
    {
        < 7 => new(Mutexes(2, RandomOptions)),
        var chance when chance < 47 || options.IsQuorum => new(Mutex()),
        < 59 => new(Mutexes(1, () => DefaultOptions)) { InSession = true },
        < 62 => new(Mutexes(2, () => DefaultOptions)) { InSession = true },
        < 65 => new(Mutex(), ChooseNonMutex()),
        < 69 => new(Catalog("read", WithMaxHold)),
        < 76 => new(Catalog("read", RandomOptions())),
        < 80 => new(Catalog("write", RandomOptions())),
        < 88 => new(Catalog(random.Next(3) == 0 ? "write" : "read", RandomOptions(allowsMinHold: false)))
        {
            Exchanges = random.Next(1, 4),
        },
        _ => new(Permit()),
    };

    public TimeSpan NextWait() => random.Next(10) < 4 ? TimeSpan.Zero : TimeSpan.FromMilliseconds(random.Next(200, 3000));

    /// <summary>Cancels one caller in ten. Half of those are canceled within about one round trip.</summary>
    public CancellationTokenSource NextCancellation()
    {
        if (random.Next(10) != 0)
            return new CancellationTokenSource(Timeout.InfiniteTimeSpan);

        var maxMilliseconds = random.Next(2) == 0 ? 4 : 300;
        return new CancellationTokenSource(TimeSpan.FromMilliseconds(random.Next(1, maxMilliseconds)));
    }

    private static LockChoicePart Catalog(string kind, LeaseOptions lease) => new("catalog", kind, lease);

    private LockChoicePart Permit() => new("slots", "semaphore:2", RandomOptions());

    private LockChoicePart ChooseNonMutex() => random.Next(3) switch
    {
        0 => Catalog("read", RandomOptions()),
        1 => Catalog("write", RandomOptions()),
        _ => Permit(),
    };

    private LockChoicePart Mutex() => random.Next(3) switch
    {
        0 => new("m0", "mutex", RandomOptions()),
        1 => new("m1", "mutex", RandomOptions()),
        _ => new("m2", "mutex", WithMaxHold),
    };

    private LockChoicePart[] Mutexes(int count, Func<LeaseOptions> lease)
    {
        string[] names = ["m0", "m1", "m2"];
        random.Shuffle(names);
        return [.. names.Take(count).Select(name => new LockChoicePart(name, "mutex", lease()))];
    }

    private LeaseOptions RandomOptions() => RandomOptions(allowsMinHold: true);

    // Most callers use the default options, so that they can pass a lock to each other.
    private LeaseOptions RandomOptions(bool allowsMinHold) => random.Next(3) > 0 ? DefaultOptions : new()
    {
        Ttl = options.Ttl - TimeSpan.FromMilliseconds(random.Next(2) == 0 ? 0 : random.Next((int)options.Ttl.TotalMilliseconds / 5)),
        Owner = random.Next(2) == 0 ? Owners[random.Next(Owners.Length)] : null,
        MinHold = allowsMinHold && random.Next(3) == 0 ? TimeSpan.FromMilliseconds(random.Next(10, 200)) : null,
    };
}
