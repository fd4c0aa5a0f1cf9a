using System.Collections.Concurrent;

namespace RedisLocking.Leases;

/// <summary>
/// Invokes callbacks when specific leases are released or lost. The callbacks are stored here rather than in each lease, because
/// most leases have none.
/// </summary>
internal sealed class LeaseEndCallbacks
{
    private readonly ConcurrentDictionary<RedisLease, Action<RedisLease, bool>> _callbacks = [];

    // Lets OnEnded skip the dictionary lookup in a provider that has never had a callback.
    private volatile bool _hasEverRegistered;

    /// <summary>Registers a callback that is invoked once when the lease is released or lost, or immediately if that has already happened.</summary>
    /// <param name="lease">The lease.</param>
    /// <param name="callback">
    /// Receives the lease and whether it was lost. If the lease is no longer valid when the callback is registered, it's reported as lost even if it
    /// was released. A callback that is registered twice is invoked only once.
    /// </param>
    public void Register(RedisLease lease, Action<RedisLease, bool> callback)
    {
        _hasEverRegistered = true;
        _callbacks.AddOrUpdate(lease, callback, (_, existing) => CombineOnce(existing, callback));
        if (!lease.IsLive)
            OnEnded(lease, lost: true);
    }

    /// <summary>Invokes and removes the callbacks of a lease that was released or lost.</summary>
    public void OnEnded(RedisLease lease, bool lost)
    {
        if (!_hasEverRegistered)
            return;
        if (_callbacks.TryRemove(lease, out var callbacks))
            callbacks(lease, lost);
    }

    private static Action<RedisLease, bool> CombineOnce(Action<RedisLease, bool> existing, Action<RedisLease, bool> callback)
    {
        var isRegistered = existing.GetInvocationList().Contains(callback);
        return isRegistered ? existing : existing + callback;
    }
}
