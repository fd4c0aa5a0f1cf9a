using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;

namespace RedisLocking.Testing.Leases;

/// <summary>A detached lease that was not released. Its TTL may have ended.</summary>
internal sealed class TestDetachedHold(DetachedGrant grant, TestStore store) : ITestHold
{
    private readonly IDetachedLease _inside = store.Inside.Attach(HandleText.Write([grant]));

    public LockName Name => grant.Name;

    public string LeaseId { get; } = grant.LeaseId;

    public FencingToken FencingToken => grant.Token;

    /// <summary>Whether the lease has not expired, by the clock now. In memory, the answer is there when the call returns.</summary>
    public bool IsLive => !store.IsDisposed && _inside.CheckAsync().AsTask() is { IsCompletedSuccessfully: true, Result: not null };

    public bool LoseBecause(string why)
    {
        // A release by the handle would keep the lock for its MinHold.
        if (_inside.HoldAsync().AsTask() is { IsCompletedSuccessfully: true } attached)
            _ = LockLease.GiveBackAsync(attached.Result).AsTask();
        return store.EndDetached(LeaseId, LockEventKind.Lost);
    }
}
