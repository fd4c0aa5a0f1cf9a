using System.Runtime.InteropServices;

namespace RedisLocking.Leases;

/// <summary>
/// Tracks pending calls that release a lock and that their callers no longer wait for. Code that could otherwise still find their
/// lease IDs in Redis waits for these calls.
/// </summary>
/// <remarks>Each call completes by its deadline. The tasks that this class returns don't fail if a call fails.</remarks>
internal class OpenCalls
{
    private readonly Lock _gate = new();

    // For each lock, the number of pending calls and a task that completes when all of them have completed.
    private readonly Dictionary<LockName, (int Count, Task? Ended)> _open = [];
    private volatile int _count;

    /// <summary>Tracks a call, and returns the total number of pending calls.</summary>
    /// <param name="name">The name of the lock.</param>
    /// <param name="call">The call.</param>
    /// <param name="lease">The lease that the call releases, if any.</param>
    public int Add(LockName name, Task call, RedisLease? lease = null)
    {
        lock (_gate)
        {
            ref var open = ref CollectionsMarshal.GetValueRefOrAddDefault(_open, name, out _);
            open = (open.Count + 1, FollowAsync(name, call, lease, earlier: open.Ended));
            return ++_count;
        }
    }

    /// <summary>Returns a task that completes when the currently pending calls for a lock have completed.</summary>
    public Task WaitAsync(LockName name, CancellationToken cancellationToken = default)
    {
        if (_count == 0)
            return Task.CompletedTask;
        lock (_gate)
            return _open.GetValueOrDefault(name).Ended?.WaitAsync(cancellationToken) ?? Task.CompletedTask;
    }

    /// <summary>Returns a task that completes when the currently pending calls for all locks have completed.</summary>
    public Task WaitForAllAsync()
    {
        lock (_gate)
            return Task.WhenAll(_open.Values.Select(static open => open.Ended!));
    }

    /// <summary>Called when the release of a lease has completed, before the code that waits for it continues.</summary>
    protected virtual void OnEnded(Task call, RedisLease lease)
    {
    }

    private async Task FollowAsync(LockName name, Task call, RedisLease? lease, Task? earlier)
    {
        // Force a yield, because this method starts under the gate. A failure was already logged, counted and passed to the sweeper.
        await call.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        if (lease is not null)
            OnEnded(call, lease);
        if (earlier is not null)
            await earlier.ConfigureAwait(false);

        lock (_gate)
        {
            _count--;
            ref var open = ref CollectionsMarshal.GetValueRefOrNullRef(_open, name);
            open.Count--;
            if (open.Count == 0)
                _open.Remove(name);
        }
    }
}
