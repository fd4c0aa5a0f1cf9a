using System.Runtime.CompilerServices;
using Medallion.Threading;
using RedisLocking.Handles;

namespace RedisLocking.Locks;

/// <summary>Acquires a lock with the timeouts and exceptions that DistributedLock documents.</summary>
internal static class Acquisition
{
    private static readonly TimeSpan Longest = TimeSpan.FromMilliseconds(int.MaxValue);

    /// <summary>Returns null if another caller holds the lock for all of the timeout.</summary>
    /// <exception cref="DeadlockException">The async flow already holds the lock, so it would wait for itself.</exception>
    public static ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(
        IDistributedLock one, TimeProvider time, TimeSpan timeout, CancellationToken cancellationToken)
    {
        ThrowIfOutOfRange(timeout);
        return HandleAsync(one, time, timeout, cancellationToken);
    }

    /// <summary>Throws a <see cref="TimeoutException"/> if another caller holds the lock for all of the timeout.</summary>
    /// <param name="one">The lock.</param>
    /// <param name="time">The clock that measures the TTL of a handle that is never disposed.</param>
    /// <param name="timeout">Null waits until the lock is free.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <exception cref="DeadlockException">The async flow already holds the lock, so it would wait for itself.</exception>
    public static ValueTask<IDistributedSynchronizationHandle> AcquireAsync(
        IDistributedLock one, TimeProvider time, TimeSpan? timeout, CancellationToken cancellationToken)
    {
        var wait = timeout ?? Timeout.InfiniteTimeSpan;
        ThrowIfOutOfRange(wait);
        return HandleOrThrowAsync(one, time, wait, cancellationToken);
    }

    /// <summary>The exception for a wait that has ended without the lock. Only a deadlock ends a wait without a timeout.</summary>
    public static Exception NotAcquired(LockName name, TimeSpan timeout) => timeout == Timeout.InfiniteTimeSpan
        ? new DeadlockException($"This caller and a holder of lock '{name}' would wait for each other.")
        : new TimeoutException($"Lock '{name}' was held by somebody else for all of the timeout of {timeout.TotalSeconds:0.###} s.");

    public static void ThrowIfOutOfRange(TimeSpan timeout)
    {
        if ((timeout < TimeSpan.Zero && timeout != Timeout.InfiniteTimeSpan) || timeout > Longest)
            throw new ArgumentOutOfRangeException(nameof(timeout), timeout, "The timeout must be 0 to 2,147,483,647 ms, or Timeout.InfiniteTimeSpan.");
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private static async ValueTask<IDistributedSynchronizationHandle?> HandleAsync(
        IDistributedLock one, TimeProvider time, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            return await one.TryAcquireAsync(timeout, cancellationToken).ConfigureAwait(false) is { } lease ? new LockHandle(lease, time) : null;
        }
        catch (LockHeldByFlowException held)
        {
            throw new DeadlockException(held.Message, held);
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private static async ValueTask<IDistributedSynchronizationHandle> HandleOrThrowAsync(
        IDistributedLock one, TimeProvider time, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            return new LockHandle(await one.AcquireAsync(timeout, cancellationToken).ConfigureAwait(false), time);
        }
        catch (Exception deadlock) when (deadlock is LockHeldByFlowException or LockDeadlockException { IsVictim: true })
        {
            throw new DeadlockException(deadlock.Message, deadlock);
        }
        catch (LockConflictException)
        {
            throw NotAcquired(one.Name, timeout);
        }
    }
}
