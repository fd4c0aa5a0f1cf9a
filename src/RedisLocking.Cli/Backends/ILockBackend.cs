namespace RedisLocking.Cli.Backends;

/// <summary>
/// The store of the locks: Redis, or the lock service. A lease belongs to its handle and not to a process, so one run of redislock
/// can take a lock and another can renew and release it.
/// </summary>
/// <remarks>
/// All methods throw <see cref="LockUnavailableException"/> if the store does not answer, and
/// <see cref="Output.FailedException"/> if it refuses the caller.
/// </remarks>
internal interface ILockBackend : IAsyncDisposable
{
    IJobBackend Jobs { get; }

    /// <summary>Takes a lock. Returns null if somebody else held it for the whole wait.</summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled. A lock that was granted at the same moment is released, or ends by its TTL.</exception>
    Task<GrantedLease?> AcquireAsync(LockRequest request, CancellationToken cancellationToken);

    /// <summary>Renews the lease. Returns false if it has ended.</summary>
    Task<bool> RenewAsync(string handle, CancellationToken cancellationToken);

    /// <summary>Returns the lease and its remaining time. Null if it has ended.</summary>
    Task<LeaseSeen?> FindAsync(string handle, CancellationToken cancellationToken);

    /// <summary>Ends the lease. Returns false if it had already ended.</summary>
    Task<bool> ReleaseAsync(string handle, CancellationToken cancellationToken);

    /// <summary>The held locks whose names begin with the prefix. A lock may be returned twice if others change at the same time.</summary>
    IAsyncEnumerable<LockSeen> ListAsync(string prefix, CancellationToken cancellationToken);

    /// <summary>The callers that hold locks and wait for one whose name begins with the prefix, the longest wait first.</summary>
    Task<IReadOnlyList<WaitSeen>> ListWaitsAsync(string prefix, CancellationToken cancellationToken);

    /// <summary>Follows the events of these locks until it is cancelled.</summary>
    /// <param name="prefix">The beginning of the names.</param>
    /// <param name="interval">How often to read the locks, if the store does not send events.</param>
    /// <param name="cancellationToken">Ends the stream.</param>
    IAsyncEnumerable<EventSeen> WatchAsync(string prefix, TimeSpan interval, CancellationToken cancellationToken);

    /// <summary>The holders and waiters of a lock. Null if there are none.</summary>
    Task<LockSeen?> FindLockAsync(LockName name, CancellationToken cancellationToken);

    /// <summary>Takes the lock away from all of its holders. Returns null if it had none, or if the given lease does not hold it.</summary>
    /// <param name="name">The lock.</param>
    /// <param name="leaseId">The lease that must hold the lock, so that the next holder does not lose it. Null allows any holder.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    Task<LockBroken?> BreakAsync(LockName name, string? leaseId, CancellationToken cancellationToken);
}
