using RedisLocking.Core.Migration;
using RedisLocking.Core.Migration.Together;
using RedisLocking.Core.Threads;
using RedLockNet;

namespace RedisLocking.Together;

/// <summary>Represents a RedLock.net lock. Synchronous callers use its synchronous methods, to avoid depending on the thread pool.</summary>
internal sealed class OldLock(IDistributedLockFactory factory, LockName name, TimeSpan expiry, TimeProvider time) : IOldLock
{
    private static readonly TimeSpan RetryTime = TimeSpan.FromMilliseconds(100);

    public async ValueTask<IOldLease?> TryAcquireAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        var waitTime = wait == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : wait;
        var requestedAt = time.GetTimestamp();
        IRedLock redLock;
        if (BlockedThread.MayBlock)
            redLock = AcquireSynchronously(waitTime, cancellationToken);
        else
            redLock = await factory.CreateLockAsync(OldNames.GetOriginalName(name), expiry, waitTime, RetryTime, cancellationToken).ConfigureAwait(false);

        if (redLock.IsAcquired)
            return new PolledRedLock(redLock, expiry, time).Start(requestedAt);

        var status = redLock.Status;
        await OldHandles.ReleaseAsync(redLock).ConfigureAwait(false);
        return status == RedLockStatus.Conflicted
            ? null
            : throw new LockUnavailableException(name, $"RedLock.net failed to acquire lock '{name}': its status is {status}.");
    }

    private IRedLock AcquireSynchronously(TimeSpan wait, CancellationToken cancellationToken)
    {
        try
        {
            return factory.CreateLock(OldNames.GetOriginalName(name), expiry, wait, RetryTime, cancellationToken);
        }
        catch (AggregateException) when (cancellationToken.IsCancellationRequested)
        {
            // RedLock.net blocks on a delay task, so its cancellation can surface as an AggregateException.
            throw new OperationCanceledException(cancellationToken);
        }
    }
}
