using System.Diagnostics.CodeAnalysis;
using Medallion.Threading;
using RedisLocking.Core.Migration;
using RedisLocking.Core.Threads;

namespace RedisLocking.Handles;

/// <summary>Provides the base class for handles, and ensures that their leases are released only once.</summary>
internal abstract class SynchronizationHandle(TimeProvider time) : IDistributedSynchronizationHandle
{
    private int _isDisposed;

    /// <summary>
    /// Lets the lock expire after one more TTL, as DistributedLock.Redis does if a handle is collected without being disposed. An immediate
    /// release would be unsafe, because the work that the lock protects might still be running.
    /// </summary>
    [SuppressMessage("Design", "MA0055", Justification = "Only the garbage collector can detect that the application has dropped the handle.")]
    ~SynchronizationHandle()
    {
        if (TryMarkDisposed())
            _ = ReleaseAfterTtlAsync();
    }

    public CancellationToken HandleLostToken
    {
        get
        {
            ObjectDisposedException.ThrowIf(IsDisposed, this);
            return Lost;
        }
    }

    protected bool IsDisposed => Volatile.Read(ref _isDisposed) != 0;

    /// <summary>Gets the current lease on the lock that the caller requested.</summary>
    protected abstract ILockLease Lease { get; }

    protected abstract CancellationToken Lost { get; }

    public void Dispose()
    {
        GC.SuppressFinalize(this);
        if (TryMarkDisposed())
            BlockedThread.Wait(ReleaseAsync);
    }

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return TryMarkDisposed() ? ReleaseAsync() : ValueTask.CompletedTask;
    }

    /// <summary>Releases the leases. Called only once, and doesn't throw.</summary>
    protected abstract ValueTask ReleaseAsync();

    private bool TryMarkDisposed() => Interlocked.Exchange(ref _isDisposed, 1) == 0;

    // A delayed release has the same effect as an expiry, and also works for in-memory locks, which never expire.
    private async Task ReleaseAfterTtlAsync()
    {
        var lease = Lease;
        var ttl = lease.Ttl ?? LeaseOptions.DefaultTtl;

        // A logger can block or throw, which must affect neither the finalizer thread nor the release.
        _ = Task.Run(() => lease.FindProviderLease()?.Rules.Logger.HandleNotDisposed(lease.Name, ttl));

        await Task.Delay(ttl, time).ConfigureAwait(false);
        await ReleaseAsync().ConfigureAwait(false);
    }
}
