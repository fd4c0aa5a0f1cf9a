using RedisLocking.Core.Locks;

namespace RedisLocking.Core.Requests.Policies;

/// <summary>
/// Acquires the locks of a request according to a policy: either all or none, within a single wait time. Each endpoint or message type has one
/// instance, which doesn't hold any lock itself.
/// </summary>
/// <remarks>
/// <c>MockedLock</c> detects locks that a mocking library has generated. A test might configure only one of <c>AcquireAsync</c> and <c>TryAcquireAsync</c>,
/// so this class falls back to the other method.
/// </remarks>
internal sealed class LockSetAcquirer(ILockProvider locks, LockPolicy policy)
{
    /// <summary>Acquires all of the locks, and returns either their lease or the conflict.</summary>
    /// <param name="names">The lock names in template order. Duplicate names are acquired once.</param>
    /// <param name="cancellationToken">A token that cancels the wait.</param>
    public async ValueTask<LockSetAttempt> TryAcquireAsync(IReadOnlyList<LockName> names, CancellationToken cancellationToken)
    {
        using var acquisition = RequestAcquisition.Start();
        var distinctNames = names.Count == 1 ? names : [.. names.Distinct()];
        var target = distinctNames is [var only] ? CreateLock(only) : locks.AllOf([.. distinctNames.Select(CreateLock)]);
        try
        {
            var isSingleAttempt = distinctNames.Count == 1 && policy.Wait == TimeSpan.Zero;

            // A built-in lock needs no fallback for mocks. Calling it directly saves a rethrow for each request during an outage.
            var isBuiltIn = target is DistributedLock;
            var lease = (isSingleAttempt, isBuiltIn) switch
            {
                (isSingleAttempt: true, isBuiltIn: true) => await target.TryAcquireAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false),
                (isSingleAttempt: false, isBuiltIn: true) => await target.AcquireAsync(policy.Wait, cancellationToken).ConfigureAwait(false),
                (isSingleAttempt: true, isBuiltIn: false) => await TryWithoutWaitAsync(target, cancellationToken).ConfigureAwait(false),
                _ => await AcquireWithWaitAsync(target, cancellationToken).ConfigureAwait(false),
            };
            return lease is null ? new LockSetConflict(distinctNames[0]) : new LockSetAttempt(lease);
        }
        catch (LockConflictException conflict)
        {
            return new LockSetConflict(conflict.Name, conflict as LockDeadlockException);
        }
    }

    // The most common conflict, on a single lock without a wait, doesn't incur the cost of an exception.
    private static async ValueTask<ILockLease?> TryWithoutWaitAsync(IDistributedLock target, CancellationToken cancellationToken)
    {
        try
        {
            var lease = await target.TryAcquireAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false);
            if (lease is null && MockedLock.IsGenerated(target))
                return await MockedLock.TryFallBackToAcquireAsync(target, cancellationToken).ConfigureAwait(false);
            return lease;
        }
        catch (Exception failure) when (MockedLock.IsNotSetUp(failure))
        {
            return await target.AcquireAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false);
        }
    }

    // Uses AcquireAsync, because only its exception identifies the lock that was held, and indicates whether a deadlock ended the wait.
    private async ValueTask<ILockLease?> AcquireWithWaitAsync(IDistributedLock target, CancellationToken cancellationToken)
    {
        ILockLease? lease;
        try
        {
            lease = await target.AcquireAsync(policy.Wait, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (MockedLock.IsNotSetUp(failure))
        {
            lease = null;
        }

        if (lease is not null)
            return lease;

        // Only a test double that doesn't configure AcquireAsync gets here.
        return await target.TryAcquireAsync(policy.Wait, cancellationToken).ConfigureAwait(false);
    }

    private IDistributedLock CreateLock(LockName name) => policy switch
    {
        { Permits: > 0 } => locks.Semaphore(name, policy.Permits, policy.Lease),
        { Mode: LockMode.Read } => locks.ReadLock(name, policy.Lease),
        { Mode: LockMode.Write } => locks.WriteLock(name, policy.Lease),
        _ => locks.Mutex(name, policy.Lease),
    };
}

/// <summary>The result of an acquire attempt: the lease of all locks, or the conflict.</summary>
internal readonly union LockSetAttempt(ILockLease, LockSetConflict);

/// <summary>Identifies the lock that was still held at the timeout or deadlock.</summary>
internal sealed record LockSetConflict(LockName Name, LockDeadlockException? Deadlock = null);
