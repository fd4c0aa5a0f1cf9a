using IdempotentAPI.DistributedAccessLock.Abstractions;
using Medallion.Threading;

namespace RedisLocking.Benchmarks.Requests;

/// <summary>Implements IdempotentAPI's lock interface with DistributedLock.</summary>
internal sealed class PeerAccessLocks(IDistributedLockProvider locks) : IDistributedAccessLockProvider
{
    public IDistributedAccessLock TryAcquire(string resourceKey, TimeSpan acquireTimeout, CancellationToken cancellationToken = default) =>
        new Attempt(locks.TryAcquireLock(resourceKey, acquireTimeout, cancellationToken));

    public async Task<IDistributedAccessLock> TryAcquireAsync(string resourceKey, TimeSpan acquireTimeout, CancellationToken cancellationToken = default) =>
        new Attempt(await locks.TryAcquireLockAsync(resourceKey, acquireTimeout, cancellationToken));

    private sealed class Attempt(IDistributedSynchronizationHandle? handle) : IDistributedAccessLock
    {
        public bool IsAcquired => handle is not null;

        public Exception? Exception => null;

        public void Dispose() => handle?.Dispose();

        public ValueTask DisposeAsync() => handle?.DisposeAsync() ?? ValueTask.CompletedTask;
    }
}
