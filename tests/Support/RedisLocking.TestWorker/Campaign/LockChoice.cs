namespace RedisLocking.TestWorker.Campaign;

/// <summary>Describes one lock of a <see cref="LockChoice"/>. <paramref name="Kind"/> is a lock type that <see cref="WorkerLocks"/> recognizes.</summary>
internal sealed record LockChoicePart(string Name, string Kind, LeaseOptions Options)
{
    /// <summary>Gets a value indicating whether the lock is exclusive, so that a later write has a greater fencing token.</summary>
    public bool IsExclusive => Kind is "mutex" or "write";
}

/// <summary>Describes the lock, or the <c>AllOf</c> set of locks, that a flow acquires.</summary>
internal sealed record LockChoice(params IReadOnlyList<LockChoicePart> Parts)
{
    /// <summary>Gets a value indicating whether the mutexes are acquired in the provider's session, if one is open.</summary>
    public bool InSession { get; init; }

    /// <summary>Gets the number of times that the holder tries to upgrade or downgrade its lease.</summary>
    public int ModeChanges { get; init; }

    /// <summary>Gets a value indicating whether the lock belongs to <see cref="Probes"/> and is released immediately.</summary>
    public bool IsProbe { get; init; }

    public static LockChoice Create(string kind, string name, TimeSpan ttl) =>
        new(new LockChoicePart(name, kind, new LeaseOptions { Ttl = ttl }));

    /// <summary>Creates the lock on the specified provider.</summary>
    /// <exception cref="ObjectDisposedException">The provider or its session is closed.</exception>
    public IDistributedLock CreateLock(WorkerProvider provider)
    {
        var session = InSession ? provider.Session : null;
        var locks = Parts
            .Select(part => session?.Mutex(part.Name) ?? WorkerLocks.Create(provider.Locks, part.Kind, part.Name, part.Options))
            .ToArray();
        if (locks is [var only])
            return only;
        return session?.AllOf(locks) ?? provider.Locks.AllOf(locks);
    }
}
