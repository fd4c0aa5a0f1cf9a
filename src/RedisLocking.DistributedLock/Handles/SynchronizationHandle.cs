using System.Diagnostics.CodeAnalysis;
using Medallion.Threading;
using RedisLocking.Core.Threads;

namespace RedisLocking.Handles;

/// <summary>The common part of all handles. They release their leases once, however they end.</summary>
internal abstract class SynchronizationHandle : IDistributedSynchronizationHandle
{
    private int _isEnded;

    /// <summary>DistributedLock promises that a handle which is collected without being disposed frees its lock.</summary>
    [SuppressMessage("Design", "MA0055", Justification = "Only the garbage collector knows that the application has lost the handle.")]
    ~SynchronizationHandle()
    {
        if (TryEnd())
            _ = ReleaseAsync().AsTask();
    }

    public CancellationToken HandleLostToken
    {
        get
        {
            ObjectDisposedException.ThrowIf(IsEnded, this);
            return Lost;
        }
    }

    protected bool IsEnded => Volatile.Read(ref _isEnded) != 0;

    protected abstract CancellationToken Lost { get; }

    public void Dispose()
    {
        GC.SuppressFinalize(this);
        if (TryEnd())
            BlockedThread.Wait(ReleaseAsync);
    }

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return TryEnd() ? ReleaseAsync() : ValueTask.CompletedTask;
    }

    /// <summary>Releases the leases. Called once, possibly by the finalizer, so it neither throws nor blocks.</summary>
    protected abstract ValueTask ReleaseAsync();

    private bool TryEnd() => Interlocked.Exchange(ref _isEnded, 1) == 0;
}
