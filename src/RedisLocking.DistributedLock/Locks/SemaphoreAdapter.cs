using Medallion.Threading;
using RedisLocking.Core.Migration;
using RedisLocking.Core.Threads;

namespace RedisLocking.Locks;

/// <summary>Represents a RedisLocking semaphore as an <see cref="IDistributedSemaphore"/>.</summary>
internal sealed class SemaphoreAdapter(IDistributedLock semaphore, int maxCount, TimeProvider time) : IDistributedSemaphore
{
    public string Name => OldNames.GetOriginalName(semaphore.Name);

    public int MaxCount => maxCount;

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        Acquisition.TryAcquireAsync(semaphore, time, timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        Acquisition.AcquireAsync(semaphore, time, timeout, cancellationToken);

    public IDistributedSynchronizationHandle? TryAcquire(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        BlockedThread.Wait(() => TryAcquireAsync(timeout, cancellationToken));

    public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        BlockedThread.Wait(() => AcquireAsync(timeout, cancellationToken));
}
