namespace RedisLocking.TestWorker.Campaign;

/// <summary>What a flow asks for: mostly a mutex, now and then one of the other kinds where they are offered.</summary>
/// <param name="Names">The locks of it.</param>
/// <param name="Kind">As what each of them is held.</param>
/// <param name="Lock">What is acquired.</param>
internal sealed record Choice(IReadOnlyList<string> Names, string Kind, IDistributedLock Lock)
{
    private const string Semaphore = "semaphore:2";

    /// <summary>Whether its holder is alone, so that a later write has the greater token.</summary>
    public bool IsAlone => Kind is "mutex" or "write";

    /// <summary>Whether it is a lock of <see cref="Probes"/>, which is released at once.</summary>
    public bool IsProbe { get; init; }

    public static Choice Of(ILockProvider locks, Random random, TimeSpan ttl) => random.Next(100) switch
    {
        var chance when chance < 60 || (chance < 90 && locks is RedisQuorumLockProvider) => random.Next(3) switch
        {
            0 => One(locks, "mutex", "m0", ttl),
            1 => One(locks, "mutex", "m1", ttl),
            _ => new(["m2"], "mutex", locks.Mutex("m2", WithMaxHold(ttl))),
        },
        < 64 => new(["catalog"], "read", locks.ReadLock("catalog", WithMaxHold(ttl))),
        < 72 => One(locks, "read", "catalog", ttl),
        < 77 => One(locks, "write", "catalog", ttl),
        < 90 => One(locks, Semaphore, "slots", ttl),
        _ => new(["m0", "m1"], "mutex", locks.AllOf(Kinds.Of(locks, "mutex", "m0", ttl), Kinds.Of(locks, "mutex", "m1", ttl))),
    };

    public static Choice One(ILockProvider locks, string kind, string name, TimeSpan ttl) => new([name], kind, Kinds.Of(locks, kind, name, ttl));

    // Just above the TTL, so that the first renewal is already shortened. It is the same for all, because a local hand-off needs equal options.
    private static LeaseOptions WithMaxHold(TimeSpan ttl) => new() { Ttl = ttl, MaxHold = ttl * 1.1 };
}
