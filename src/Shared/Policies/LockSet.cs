namespace RedisLocking.Policies;

/// <summary>
/// Takes the locks of a request as its policy says: all of them or none, within one wait. Each endpoint or request type
/// has one object. It holds no lock itself.
/// </summary>
internal sealed class LockSet(ILockProvider locks, LockPolicy policy)
{
    public LockPolicy Policy => policy;

    /// <param name="names">The names in the order in which they are written. Equal names are taken once.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public ValueTask<LockSetAttempt> TryAcquireAsync(IReadOnlyList<LockName> names, CancellationToken cancellationToken)
    {
        var once = names.Count == 1 ? names : [.. names.Distinct()];
        return once.Count == 1 && policy.Wait == TimeSpan.Zero ? TryOneAsync(once[0], cancellationToken) : AcquireAsync(once, cancellationToken);
    }

    // The most frequent refusal costs no exception.
    private async ValueTask<LockSetAttempt> TryOneAsync(LockName name, CancellationToken cancellationToken)
    {
        var lease = await Lock(name).TryAcquireAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false);
        return new LockSetAttempt(lease, lease is null ? name : null);
    }

    private async ValueTask<LockSetAttempt> AcquireAsync(IReadOnlyList<LockName> names, CancellationToken cancellationToken)
    {
        try
        {
            var wanted = names is [var only] ? Lock(only) : locks.AllOf([.. names.Select(Lock)]);
            return new LockSetAttempt(await wanted.AcquireAsync(policy.Wait, cancellationToken).ConfigureAwait(false), null);
        }
        catch (LockConflictException conflict)
        {
            return new LockSetAttempt(null, conflict.Name, conflict as LockDeadlockException);
        }
    }

    private IDistributedLock Lock(LockName name) => policy switch
    {
        { Permits: > 0 } => locks.Semaphore(name, policy.Permits, policy.Lease),
        { Mode: LockMode.Read } => locks.ReadLock(name, policy.Lease),
        { Mode: LockMode.Write } => locks.WriteLock(name, policy.Lease),
        _ => locks.Mutex(name, policy.Lease),
    };
}

/// <summary>The lease of all locks, or the lock that another caller held until the timeout or a deadlock ended the wait.</summary>
internal readonly record struct LockSetAttempt(ILockLease? Lease, LockName? Refused, LockDeadlockException? Deadlock = null);
