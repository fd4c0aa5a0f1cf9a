namespace RedisLocking.Simulation.Tests.World;

/// <summary>Represents a worker's request for one or more locks.</summary>
/// <param name="Names">The name of one lock, or of multiple locks for <c>AllOf</c>.</param>
/// <param name="Reads">Whether the request is for a read lock on <see cref="MainLock"/>.</param>
/// <param name="Options">The lease options.</param>
/// <param name="Wait">The maximum time to wait.</param>
internal sealed record Request(string[] Names, bool Reads, LeaseOptions Options, TimeSpan Wait)
{
    /// <summary>The name of the lock whose kind the scenario chooses. All other locks are mutexes.</summary>
    public const string MainLock = "order:1";

    /// <summary>
    /// The names that a request can have in a scenario with <c>AllOf</c>. <see cref="MainLock"/> is first in the acquisition order of one list, and
    /// between other locks in two more.
    /// </summary>
    public static readonly string[][] NameLists =
    [
        [MainLock], ["order:2"], ["order:2", MainLock], ["order:0"], ["order:3", MainLock, "order:0"], ["order:2", "order:0", "order:4", MainLock],
    ];

    public ILockSession? Session { get; init; }

    public IdempotentWork? Idempotent { get; init; }

    /// <summary>Gets a value indicating whether the request simulates <c>[Locked]</c> or <c>[Idempotent]</c> instead of a direct call.</summary>
    public bool IsFromAttribute { get; init; }

    /// <summary>Gets the read lease that the request upgrades, if any.</summary>
    public ILockLease? Upgraded { get; init; }

    public static string GetKey(string name) => $"locks:{{{name}}}";

    public ValueTask<ILockLease?> SendAsync(ILockProvider locks, Scenario scenario, CancellationToken cancellationToken)
    {
        if (Upgraded is not null)
            return Upgraded.TryUpgradeAsync(Wait, cancellationToken);
        if (Idempotent is not null)
            return Idempotent.TryAcquireAsync(locks.Mutex(MainLock, Options), Wait, cancellationToken);

        var parts = Array.ConvertAll(Names, name => CreateLock(locks, scenario, name));
        if (parts is [var only])
            return only.TryAcquireAsync(Wait, cancellationToken);

        var multiLock = Session?.AllOf(parts) ?? locks.AllOf(parts);
        return multiLock.TryAcquireAsync(Wait, cancellationToken);
    }

    /// <summary>Returns whether the two requests are equivalent, so that a process serves them in order.</summary>
    public bool IsEquivalentTo(Request other)
    {
        var isSameSingleLock = Names is [var name] && other.Names is [var otherName] && name == otherName;
        var hasUpgrade = Upgraded is not null || other.Upgraded is not null;
        var hasSameOptions = Options.Ttl == other.Options.Ttl && Options.Owner == other.Options.Owner && Options.MinHold == other.Options.MinHold;
        return isSameSingleLock && !hasUpgrade && hasSameOptions && Reads == other.Reads && Session == other.Session;
    }

    public override string ToString()
    {
        var text = string.Join(" and ", Names);
        if (Upgraded is not null)
            text += " as an upgrade";
        else if (Reads)
            text += " to read";
        if (Session is not null)
            text += " in a session";
        if (IsFromAttribute)
            text += " for an attribute";
        if (Options.MinHold is not null)
            text += " with MinHold";

        var duration = Wait < TimeSpan.Zero ? "indefinitely" : $"{Wait.TotalMilliseconds:0.###} ms";
        return $"{text}, and waits {duration}";
    }

    private IDistributedLock CreateLock(ILockProvider locks, Scenario scenario, string name)
    {
        if (Session is not null)
            return Session.Mutex(name);
        if (name != MainLock || scenario.Permits is not { } permits)
            return locks.Mutex(name, Options);
        if (!scenario.HasReaders)
            return locks.Semaphore(name, permits, Options);
        return Reads ? locks.ReadLock(name, Options) : locks.WriteLock(name, Options);
    }
}
