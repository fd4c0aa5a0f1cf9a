namespace RedisLocking.Leases;

/// <summary>Represents a lease or session that can be used as the lifetime of entries in a versioned store.</summary>
internal interface IEnding
{
    bool HasEnded { get; }

    /// <summary>
    /// Registers an action that runs outside any gate when the lease or session becomes invalid. To avoid a race, check
    /// <see cref="HasEnded"/> afterward.
    /// </summary>
    void WhenEnded(Action act);
}

/// <summary>Adds actions to the delegate field of an <see cref="IEnding"/>. The field is null for most instances.</summary>
internal static class EndActions
{
    public static void Add(ref Action? field, Action act)
    {
        Action? before;
        do
            before = Volatile.Read(ref field);
        while (Interlocked.CompareExchange(ref field, before + act, before) != before);
    }
}
