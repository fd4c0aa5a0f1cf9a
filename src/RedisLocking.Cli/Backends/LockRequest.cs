namespace RedisLocking.Cli.Backends;

/// <summary>The lock that the command line requests.</summary>
/// <param name="Name">The lock.</param>
/// <param name="Ttl">How long a lease lasts without a renewal.</param>
/// <param name="Wait">How long to wait for the lock. <see cref="Timeout.InfiniteTimeSpan"/> waits until it is free.</param>
/// <param name="Owner">The label that <c>list</c> shows.</param>
/// <param name="Kind">How the lock is taken.</param>
/// <param name="Permits">The number of permits of a semaphore.</param>
/// <param name="Value">The value that the leader of an election publishes.</param>
internal sealed record LockRequest(LockName Name, TimeSpan Ttl, TimeSpan Wait, string Owner, RequestKind Kind = RequestKind.Exclusive, int Permits = 1, string? Value = null)
{
    /// <summary>How long after its grant a released lock stays taken.</summary>
    public TimeSpan MinHold { get; init; }

    /// <summary>Whether a long outage of the lock service ends the wait, although time is left.</summary>
    public bool EndsAtLongOutage { get; init; }

    /// <summary>The lease, for messages.</summary>
    public string Held => Kind == RequestKind.Leader ? $"the leadership of election '{Name}'" : $"the lease of lock '{Name}'";
}

/// <summary>How a lock is taken.</summary>
internal enum RequestKind
{
    /// <summary>As the only holder.</summary>
    Exclusive,

    /// <summary>Together with other readers.</summary>
    Read,

    /// <summary>As the only writer, without readers.</summary>
    Write,

    /// <summary>One of several permits.</summary>
    Permit,

    /// <summary>The leadership of an election.</summary>
    Leader,
}
