namespace RedisLocking.TestWorker.Campaign;

/// <summary>Randomly combines all features that the topology supports on five lock names. A quorum supports only mutexes, without sessions.</summary>
internal sealed class LockChooser(Random random, CampaignOptions options)
{
    private static readonly string[] Owners = ["ann", "bob"];

    private LeaseOptions DefaultOptions => new() { Ttl = options.Ttl };

    // MaxHold is just above the TTL, so even the first renewal is shortened. All callers use the same value, because passing a lock requires equal options.
    private LeaseOptions WithMaxHold => new() { Ttl = options.Ttl, MaxHold = options.Ttl * 1.1 };

    public LockChoice Next() => random.Next(100) switch
    {
        < 7 => new(ChooseMutexes(2, ChooseOptions)),
        var chance when chance < 47 || options.IsQuorum => new(ChooseMutex()),
        < 59 => new(ChooseMutexes(1, () => DefaultOptions)) { InSession = true },
        < 62 => new(ChooseMutexes(2, () => DefaultOptions)) { InSession = true },
        < 65 => new(ChooseMutex(), ChooseNonMutex()),
        < 69 => new(CreateCatalogLock("read", WithMaxHold)),
        < 76 => new(CreateCatalogLock("read", ChooseOptions())),
        < 80 => new(CreateCatalogLock("write", ChooseOptions())),
        < 88 => new(CreateCatalogLock(random.Next(3) == 0 ? "write" : "read", ChooseOptions(allowsMinHold: false)))
        {
            ModeChanges = random.Next(1, 4),
        },
        _ => new(ChoosePermit()),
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

    private static LockChoicePart CreateCatalogLock(string kind, LeaseOptions lease) => new("catalog", kind, lease);

    private LockChoicePart ChoosePermit() => new("slots", "semaphore:2", ChooseOptions());

    private LockChoicePart ChooseNonMutex() => random.Next(3) switch
    {
        0 => CreateCatalogLock("read", ChooseOptions()),
        1 => CreateCatalogLock("write", ChooseOptions()),
        _ => ChoosePermit(),
    };

    private LockChoicePart ChooseMutex() => random.Next(3) switch
    {
        0 => new("m0", "mutex", ChooseOptions()),
        1 => new("m1", "mutex", ChooseOptions()),
        _ => new("m2", "mutex", WithMaxHold),
    };

    private LockChoicePart[] ChooseMutexes(int count, Func<LeaseOptions> lease)
    {
        string[] names = ["m0", "m1", "m2"];
        random.Shuffle(names);
        return [.. names.Take(count).Select(name => new LockChoicePart(name, "mutex", lease()))];
    }

    private LeaseOptions ChooseOptions() => ChooseOptions(allowsMinHold: true);

    // Most callers use the default options, so that they can pass a lock to each other.
    private LeaseOptions ChooseOptions(bool allowsMinHold)
    {
        if (random.Next(3) > 0)
            return DefaultOptions;

        var maxTtlReduction = (int)options.Ttl.TotalMilliseconds / 5;
        var ttlReduction = random.Next(2) == 0 ? 0 : random.Next(maxTtlReduction);
        var owner = random.Next(2) == 0 ? Owners[random.Next(Owners.Length)] : null;
        var hasMinHold = allowsMinHold && random.Next(3) == 0;
        return new LeaseOptions
        {
            Ttl = options.Ttl - TimeSpan.FromMilliseconds(ttlReduction),
            Owner = owner,
            MinHold = hasMinHold ? TimeSpan.FromMilliseconds(random.Next(10, 200)) : null,
        };
    }
}
