using RedisLocking.OldLibraries.Together;
using RedLockNet;

namespace RedisLocking.Together;

/// <summary>A lock of RedLock.net.</summary>
internal sealed class OldLock(IDistributedLockFactory factory, LockName name, TimeSpan expiry, TimeProvider time) : IOldLock
{
    private static readonly TimeSpan Retry = TimeSpan.FromMilliseconds(100);

    public async ValueTask<IOldHold?> TryAcquireAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        var longest = wait == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : wait;
        var requested = time.GetTimestamp();
        var redLock = await factory.CreateLockAsync(name.Value, expiry, longest, Retry, cancellationToken).ConfigureAwait(false);
        if (redLock.IsAcquired)
            return new WatchedRedLock(redLock, expiry, time).Start(requested);

        var status = redLock.Status;
        await redLock.DisposeAsync().ConfigureAwait(false);
        return status == RedLockStatus.Conflicted
            ? null
            : throw new LockUnavailableException(name, $"RedLock.net could not take lock '{name}': its status is {status}.");
    }
}
