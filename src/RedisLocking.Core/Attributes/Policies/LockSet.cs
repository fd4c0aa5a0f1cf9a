namespace RedisLocking.Core.Attributes.Policies;

/// <summary>
/// Takes the locks of a request as its policy says: all of them or none, within one wait. Each endpoint or request type
/// has one object. It holds no lock itself.
/// </summary>
internal sealed class LockSet(ILockProvider locks, LockPolicy policy)
{
    public LockPolicy Policy => policy;

    /// <param name="names">The names in the order in which they are written. Equal names are taken once.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async ValueTask<LockSetAttempt> TryAcquireAsync(IReadOnlyList<LockName> names, CancellationToken cancellationToken)
    {
        var once = names.Count == 1 ? names : [.. names.Distinct()];
        var wanted = once is [var only] ? Lock(only) : locks.AllOf([.. once.Select(Lock)]);
        try
        {
            var attempt = once.Count == 1 && policy.Wait == TimeSpan.Zero ? TryAtOnceAsync(wanted, cancellationToken) : WaitAsync(wanted, cancellationToken);
            return await attempt.ConfigureAwait(false) is { } lease ? new LockSetAttempt(lease, null) : new LockSetAttempt(null, once[0]);
        }
        catch (LockConflictException conflict)
        {
            return new LockSetAttempt(null, conflict.Name, conflict as LockDeadlockException);
        }
    }

    // The most frequent refusal costs no exception.
    private static async ValueTask<ILockLease?> TryAtOnceAsync(IDistributedLock wanted, CancellationToken cancellationToken)
    {
        try
        {
            return await wanted.TryAcquireAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false)
                ?? (MockedLock.IsGenerated(wanted) ? await MockedLock.FindGrantAsync(wanted, cancellationToken).ConfigureAwait(false) : null);
        }
        catch (Exception failure) when (MockedLock.IsNotSetUp(failure))
        {
            return await wanted.AcquireAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false);
        }
    }

    // Only the exception of AcquireAsync tells which lock was held, and whether a deadlock ended the wait.
    private async ValueTask<ILockLease?> WaitAsync(IDistributedLock wanted, CancellationToken cancellationToken)
    {
        ILockLease? lease;
        try
        {
            lease = await wanted.AcquireAsync(policy.Wait, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (MockedLock.IsNotSetUp(failure))
        {
            lease = null;
        }

        return lease ?? await wanted.TryAcquireAsync(policy.Wait, cancellationToken).ConfigureAwait(false);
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
