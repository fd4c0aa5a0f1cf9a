using Medallion.Threading;
using RedisLocking.Core.Migration.Together;
using RedisLocking.Core.Threads;

namespace RedisLocking.Together;

/// <summary>Represents a DistributedLock lock of any type. Synchronous callers use its synchronous method, to avoid depending on the thread pool.</summary>
internal sealed class OldLock(
    Func<TimeSpan, CancellationToken, ValueTask<IDistributedSynchronizationHandle?>> tryAcquireAsync,
    Func<TimeSpan, CancellationToken, IDistributedSynchronizationHandle?> tryAcquire,
    OldProvider provider) : IOldLock
{
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromMilliseconds(int.MaxValue);

    public async ValueTask<IOldLease?> TryAcquireAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        var requestedAt = TimeProvider.System.GetTimestamp();
        var timeout = wait > MaxTimeout ? MaxTimeout : wait;
        IDistributedSynchronizationHandle? handle;
        if (BlockedThread.MayBlock)
            handle = tryAcquire(timeout, cancellationToken);
        else
            handle = await tryAcquireAsync(timeout, cancellationToken).ConfigureAwait(false);

        if (handle is null)
            return null;
        if (!RedisHandleState.IsRedisHandle(handle))
            return new UnpolledLease(handle);
        if (RedisHandleState.Read(handle) is { } state)
            return new PolledHandle(handle, state).Start(requestedAt);

        provider.WarnOnceOfUnknownVersion(handle);
        return new UnpolledLease(handle);
    }

    /// <summary>Represents a held lock whose expiry is unknown, or that has no expiry, such as a database lock.</summary>
    private sealed class UnpolledLease(IDistributedSynchronizationHandle handle) : IOldLease
    {
        // The cancellation token is cached because HandleLostToken throws after the handle is disposed.
        public CancellationToken Lost { get; } = handle.HandleLostToken;

        public bool IsHeld => !Lost.IsCancellationRequested;

        public ValueTask ReleaseAsync() => OldHandles.ReleaseAsync(handle);
    }
}
