namespace RedisLocking.TestWorker.Campaign;

/// <summary>One lock of a <see cref="Choice"/>. <paramref name="Kind"/> is a word of <see cref="Kinds"/>.</summary>
internal sealed record Part(string Name, string Kind, LeaseOptions Options)
{
    /// <summary>Whether its holder is alone, so that a later write has the greater token.</summary>
    public bool IsAlone => Kind is "mutex" or "write";
}

/// <summary>What a flow asks for: one lock, or several with <c>AllOf</c>.</summary>
internal sealed record Choice(params IReadOnlyList<Part> Parts)
{
    /// <summary>Whether the mutexes are taken in the provider's session, if one is open.</summary>
    public bool InSession { get; init; }

    /// <summary>How often the holder tries to upgrade or downgrade its lease.</summary>
    public int Exchanges { get; init; }

    /// <summary>Whether it is a lock of <see cref="Probes"/>, which is released at once.</summary>
    public bool IsProbe { get; init; }

    public static Choice One(string kind, string name, TimeSpan ttl) => new(new Part(name, kind, new LeaseOptions { Ttl = ttl }));

    /// <exception cref="ObjectDisposedException">The provider or its session is closed.</exception>
    public IDistributedLock LockOf(WorkerProvider provider)
    {
        var session = InSession ? provider.Session : null;
        IDistributedLock[] locks = [.. Parts.Select(part => session?.Mutex(part.Name) ?? Kinds.Of(provider.Locks, part.Kind, part.Name, part.Options))];
        return locks is [var only] ? only : session?.AllOf(locks) ?? provider.Locks.AllOf(locks);
    }
}
