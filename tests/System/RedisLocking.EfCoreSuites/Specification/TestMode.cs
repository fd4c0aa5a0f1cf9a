namespace RedisLocking.EfCoreSuites.Specification;

/// <summary>Specifies the locks under which a specification test runs.</summary>
internal enum TestMode
{
    NoLock,

    /// <summary>The whole test runs under one lock, so no entity is stale.</summary>
    OneLock,

    /// <summary>Each query and save runs under a new lock, so it finds all tracked entities stale.</summary>
    NewLocks,

    /// <summary>Like <see cref="NewLocks"/>, and <c>Find</c> also reloads the tracked entities between the queries and saves.</summary>
    NewLocksWithFind,
}
