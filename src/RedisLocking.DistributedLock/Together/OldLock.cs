using Medallion.Threading;
using RedisLocking.OldLibraries.Together;

namespace RedisLocking.Together;

/// <summary>A lock of DistributedLock, of any kind.</summary>
internal sealed class OldLock(Func<TimeSpan, CancellationToken, ValueTask<IDistributedSynchronizationHandle?>> tryAcquire, OldProvider provider) : IOldLock
{
    private static readonly TimeSpan Longest = TimeSpan.FromMilliseconds(int.MaxValue);

    public async ValueTask<IOldHold?> TryAcquireAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        var requested = TimeProvider.System.GetTimestamp();
        if (await tryAcquire(wait > Longest ? Longest : wait, cancellationToken).ConfigureAwait(false) is not { } handle)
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

        public ValueTask ReleaseAsync() => handle.DisposeAsync();
    }
}
