using Medallion.Threading;
using RedisLocking.Core.Migration.Together;
using RedisLocking.Core.Threads;

namespace RedisLocking.Together;

/// <summary>A lock of DistributedLock, of any kind. A synchronous caller gets the synchronous methods, which need no thread of the pool.</summary>
internal sealed class OldLock(
    Func<TimeSpan, CancellationToken, ValueTask<IDistributedSynchronizationHandle?>> tryAcquireAsync,
    Func<TimeSpan, CancellationToken, IDistributedSynchronizationHandle?> tryAcquire,
    OldProvider provider) : IOldLock
{
    private static readonly TimeSpan Longest = TimeSpan.FromMilliseconds(int.MaxValue);

    public async ValueTask<IOldHold?> TryAcquireAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        var requested = TimeProvider.System.GetTimestamp();
        var timeout = wait > Longest ? Longest : wait;
        var handle = BlockedThread.MayBlock ? tryAcquire(timeout, cancellationToken) : await tryAcquireAsync(timeout, cancellationToken).ConfigureAwait(false);
        if (handle is null)
            return null;
        if (!RedisHandleState.IsOfRedis(handle))
            return new Hold(handle);
        if (RedisHandleState.Read(handle) is { } state)
            return new WatchedHandle(handle, state).Start(requested);

        provider.WarnOnceOfUnknownVersion(handle);
        return new Hold(handle);
    }

    /// <summary>A lock whose expiry is unknown. It may have none, as in a database.</summary>
    private sealed class Hold(IDistributedSynchronizationHandle handle) : IOldHold
    {
        // The handle does not show its token after its disposal.
        public CancellationToken Lost { get; } = handle.HandleLostToken;

        public bool IsHeld => !Lost.IsCancellationRequested;

        public ValueTask ReleaseAsync() => OldHandles.ReleaseAsync(handle);
    }
}
