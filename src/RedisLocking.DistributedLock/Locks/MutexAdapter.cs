using Medallion.Threading;
using RedisLocking.Core.Migration;
using RedisLocking.Core.Threads;
using MedallionLock = Medallion.Threading.IDistributedLock;

namespace RedisLocking.Locks;

/// <summary>Represents a mutex as a DistributedLock lock.</summary>
internal sealed class MutexAdapter(IDistributedLock mutex, TimeProvider time) : MedallionLock
{
    public string Name => OldNames.GetOriginalName(mutex.Name);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        Acquisition.TryAcquireAsync(mutex, time, timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        Acquisition.AcquireAsync(mutex, time, timeout, cancellationToken);

    public IDistributedSynchronizationHandle? TryAcquire(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        BlockedThread.Wait(() => TryAcquireAsync(timeout, cancellationToken));

    public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        BlockedThread.Wait(() => AcquireAsync(timeout, cancellationToken));
}
