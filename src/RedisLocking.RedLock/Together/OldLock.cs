using RedisLocking.Core.Migration;
using RedisLocking.Core.Migration.Together;
using RedisLocking.Core.Threads;
using RedLockNet;

namespace RedisLocking.Together;

/// <summary>Represents a RedLock.net lock. Synchronous callers use its synchronous methods, to avoid depending on the thread pool.</summary>
internal sealed class OldLock(IDistributedLockFactory factory, LockName name, TimeSpan expiry, TimeProvider time) : IOldLock
{
    private static readonly TimeSpan Retry = TimeSpan.FromMilliseconds(100);

    public async ValueTask<IOldHold?> TryAcquireAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        var longest = wait == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : wait;
        var requested = time.GetTimestamp();
        var redLock = BlockedThread.MayBlock
            ? Create(longest, cancellationToken)
            : await factory.CreateLockAsync(OldNames.TextOf(name), expiry, longest, Retry, cancellationToken).ConfigureAwait(false);
        if (redLock.IsAcquired)
            return new WatchedRedLock(redLock, expiry, time).Start(requested);

        var status = redLock.Status;
        await OldHandles.ReleaseAsync(redLock).ConfigureAwait(false);
        return status == RedLockStatus.Conflicted
            ? null
            : throw new LockUnavailableException(name, $"RedLock.net failed to acquire lock '{name}': its status is {status}.");
    }

    private IRedLock Create(TimeSpan wait, CancellationToken cancellationToken)
    {
        try
        {
            return factory.CreateLock(OldNames.TextOf(name), expiry, wait, Retry, cancellationToken);
        }
        catch (AggregateException) when (cancellationToken.IsCancellationRequested)
        {
            // RedLock.net blocks on a delay task, so its cancellation can surface as an AggregateException.
            throw new OperationCanceledException(cancellationToken);
        }
    }
}
