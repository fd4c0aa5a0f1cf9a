namespace RedisLocking.Benchmarks.Registrations;

/// <summary>Specifies the request and the database of a registration benchmark.</summary>
/// <param name="Title">The title, without the number of callers.</param>
/// <param name="Work">The work of each request.</param>
/// <param name="Database">The database that stores the users.</param>
internal sealed record RegistrationCase(string Title, RegistrationWork Work, DatabaseKind Database = DatabaseKind.PostgreSql)
{
    /// <summary>Gets the participants. Ratios are relative to the first one. Cases with the same list share their applications.</summary>
    public IReadOnlyList<RegistrationGuard> Guards { get; init; } = RegistrationGuards.GetLocks(Database);
}

/// <summary>Specifies how an application prevents duplicate registrations or lost purchases.</summary>
internal enum RegistrationGuard
{
    /// <summary><c>[Locked]</c> and <c>AddFence</c>.</summary>
    LockedWithFence,

    /// <summary><c>[Locked]</c> alone.</summary>
    Locked,

    /// <summary>A transaction that calls PostgreSQL's <c>pg_advisory_xact_lock</c>.</summary>
    AdvisoryLock,

    /// <summary>The same transaction, without the savepoint that EF Core creates around a save by default.</summary>
    AdvisoryLockWithoutSavepoint,

    /// <summary>A unique index. The endpoint catches the exception of a rejected save.</summary>
    UniqueIndex,

    /// <summary>A unique index, and <c>INSERT … ON CONFLICT DO NOTHING</c> instead of the query and the save.</summary>
    InsertOnConflict,

    /// <summary>A transaction without a savepoint that reads the product with <c>SELECT … FOR UPDATE</c>.</summary>
    RowLock,

    /// <summary>A lock that the endpoint acquires with DistributedLock.</summary>
    DistributedLock,

    /// <summary><c>[Idempotent]</c> and <c>AddFence</c>.</summary>
    IdempotentWithFence,

    /// <summary><c>[Idempotent]</c> alone.</summary>
    Idempotent,

    /// <summary><c>AddFence</c> and an endpoint without an attribute.</summary>
    FenceOnly,

    None,
}

/// <summary>Specifies the work of a request. Each value is also the path of its endpoint.</summary>
internal enum RegistrationWork
{
    /// <summary>The endpoint checks that the address is unused, and inserts a user.</summary>
    Endpoint,

    /// <summary>The endpoint sends a command, whose handler does the same work.</summary>
    MediatR,

    /// <summary>The command's handler runs in a transaction that a pipeline behavior begins, saves and commits.</summary>
    TransactionBehavior,

    /// <summary>The endpoint inserts a user and two subscriptions with one save.</summary>
    ThreeRows,

    /// <summary>The endpoint only checks that the address is unused.</summary>
    ReadOnly,

    /// <summary>The endpoint inserts a user without a query. The request has a new idempotency key.</summary>
    Insert,
}

internal enum DatabaseKind
{
    PostgreSql,
    MariaDb,
    Sqlite,
}
