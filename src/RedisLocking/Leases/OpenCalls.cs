using System.Runtime.InteropServices;

namespace RedisLocking.Leases;

/// <summary>Calls that free a lock, and whose callers have gone on. Code that could still find their ids in Redis waits in their place.</summary>
/// <remarks>Each call ends by its deadline. A failed call fails no task of this class.</remarks>
internal class OpenCalls
{
    private readonly Lock _gate = new();

    // For each lock, the number of its open calls, and a task that completes when all of them have ended.
    private readonly Dictionary<LockName, (int Count, Task? Ended)> _open = [];
    private volatile int _count;

    /// <summary>Follows a call. Returns how many are open.</summary>
    /// <param name="name">Its lock.</param>
    /// <param name="call">The call.</param>
    /// <param name="lease">The lease that it ends, if there is one.</param>
    public int Add(LockName name, Task call, RedisLease? lease = null)
    {
        lock (_gate)
        {
            ref var open = ref CollectionsMarshal.GetValueRefOrAddDefault(_open, name, out _);
            open = (open.Count + 1, FollowAsync(name, call, lease, earlier: open.Ended));
            return ++_count;
        }
    }

    /// <summary>Completes when the calls for a lock have ended that are open now.</summary>
    public Task WaitAsync(LockName name, CancellationToken cancellationToken = default)
    {
        if (_count == 0)
            return Task.CompletedTask;
        lock (_gate)
            return _open.GetValueOrDefault(name).Ended?.WaitAsync(cancellationToken) ?? Task.CompletedTask;
    }

    /// <summary>Same, for all locks.</summary>
    public Task WaitForAllAsync()
    {
        lock (_gate)
            return Task.WhenAll(_open.Values.Select(static open => open.Ended!));
    }

    /// <summary>Called when the call for a lease has ended, before the code that waits for it goes on.</summary>
    protected virtual void OnEnded(Task call, RedisLease lease)
    {
    }

    private async Task FollowAsync(LockName name, Task call, RedisLease? lease, Task? earlier)
    {
        // Yields, because it begins under the gate. A failure was logged, counted and swept before the task got it.
        await call.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        if (lease is not null)
            OnEnded(call, lease);
        if (earlier is not null)
            await earlier.ConfigureAwait(false);

        lock (_gate)
        {
            _count--;
            if (--CollectionsMarshal.GetValueRefOrNullRef(_open, name).Count == 0)
                _open.Remove(name);
        }
    }
}
