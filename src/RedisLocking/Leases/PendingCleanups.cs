using System.Runtime.InteropServices;

namespace RedisLocking.Leases;

/// <summary>
/// Tracks pending calls that release a lock and that their callers no longer wait for. Until such a call completes, Redis might still have its
/// lease ID, so code that acquires or inspects the same lock waits for it first.
/// </summary>
/// <remarks>Each call completes by its deadline. The tasks that this class returns don't fail if a call fails.</remarks>
internal class PendingCleanups
{
    private readonly Lock _gate = new();

    // For each lock, the number of pending calls and a task that completes when all of them have completed.
    private readonly Dictionary<LockName, (int Count, Task? Completion)> _pending = [];
    private volatile int _count;

    /// <summary>Tracks a call, and returns the total number of pending calls.</summary>
    /// <param name="name">The name of the lock.</param>
    /// <param name="call">The call.</param>
    /// <param name="lease">The lease that the call releases, if any.</param>
    public int Add(LockName name, Task call, RedisLease? lease = null)
    {
        lock (_gate)
        {
            ref var pending = ref CollectionsMarshal.GetValueRefOrAddDefault(_pending, name, out _);
            pending.Completion = TrackAsync(name, call, lease, previous: pending.Completion);
            pending.Count++;
            _count++;
            return _count;
        }
    }

    /// <summary>Returns a task that completes when the currently pending calls for a lock have completed.</summary>
    public Task WaitAsync(LockName name, CancellationToken cancellationToken = default)
    {
        if (_count == 0)
            return Task.CompletedTask;
        lock (_gate)
        {
            var completion = _pending.GetValueOrDefault(name).Completion;
            return completion is null ? Task.CompletedTask : completion.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Returns a task that completes when the currently pending calls for all locks have completed.</summary>
    public Task WaitForAllAsync()
    {
        lock (_gate)
            return Task.WhenAll(_pending.Values.Select(static pending => pending.Completion!));
    }

    /// <summary>Called when the release of a lease has completed, before the code that waits for it continues.</summary>
    protected virtual void OnCompleted(Task call, RedisLease lease)
    {
    }

    private async Task TrackAsync(LockName name, Task call, RedisLease? lease, Task? previous)
    {
        // Force a yield, because this method starts under the gate. A failure was already logged, counted and scheduled for a retry.
        await call.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        if (lease is not null)
            OnCompleted(call, lease);
        if (previous is not null)
            await previous.ConfigureAwait(false);

        lock (_gate)
        {
            _count--;
            ref var pending = ref CollectionsMarshal.GetValueRefOrNullRef(_pending, name);
            pending.Count--;
            if (pending.Count == 0)
                _pending.Remove(name);
        }
    }
}
