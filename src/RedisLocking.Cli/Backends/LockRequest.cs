namespace RedisLocking.Cli.Backends;

/// <summary>Represents the lock that the command line requests.</summary>
/// <param name="Name">The lock.</param>
/// <param name="Ttl">How long a lease lasts without a renewal.</param>
/// <param name="Wait">How long to wait for the lock. <see cref="Timeout.InfiniteTimeSpan"/> waits until it is free.</param>
/// <param name="Owner">The label that <c>list</c> shows.</param>
/// <param name="Kind">The mode in which the lock is acquired.</param>
/// <param name="Permits">The number of permits of a semaphore.</param>
/// <param name="Value">The value that the leader of an election publishes.</param>
internal sealed record LockRequest(
    LockName Name, TimeSpan Ttl, TimeSpan Wait, string Owner, RequestKind Kind = RequestKind.Exclusive, int Permits = 1, string? Value = null)
{
    /// <summary>Gets the time after acquisition for which the lock remains held, even if it's released.</summary>
    public TimeSpan MinHold { get; init; }

    /// <summary>Gets a value indicating whether waiting for the lock fails after a long outage of the lock service, even if wait time remains.</summary>
    public bool FailsOnLongOutage { get; init; }

    /// <summary>Gets a description of the lease, for messages.</summary>
    public string LeaseDescription => Kind == RequestKind.Leader ? $"the leadership of election '{Name}'" : $"the lease of lock '{Name}'";
}

/// <summary>Specifies the mode in which a lock is acquired.</summary>
internal enum RequestKind
{
    /// <summary>As the only holder of a mutex.</summary>
    Exclusive,

    /// <summary>Together with other readers.</summary>
    Read,

    /// <summary>As the only writer, without readers.</summary>
    Write,

    /// <summary>As the holder of one permit of a semaphore.</summary>
    Permit,

    /// <summary>As the leader of an election.</summary>
    Leader,
}
