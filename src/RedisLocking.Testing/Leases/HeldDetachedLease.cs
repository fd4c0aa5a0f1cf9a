using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;

namespace RedisLocking.Testing.Leases;

/// <summary>Represents a detached lease that hasn't been released, but might have expired.</summary>
internal sealed class HeldDetachedLease(DetachedGrant grant, TestStore store) : IHeldLease
{
    private readonly IDetachedLease _inner = store.Inner.Attach(LeaseHandleFormat.Write([grant]));

    public LockName Name => grant.Name;

    public string LeaseId { get; } = grant.LeaseId;

    public FencingToken FencingToken => grant.Token;

    /// <summary>Gets a value indicating whether the lease hasn't expired. In memory, the check completes synchronously.</summary>
    public bool IsLive => !store.IsDisposed && _inner.CheckAsync().AsTask() is { IsCompletedSuccessfully: true, Result: not null };

    public bool Revoke(string reason)
    {
        // Convert it to a regular lease first, because a release through the handle would honor MinHold.
        // In memory, both calls complete synchronously. The conversion fails if the lease has already expired.
        var attaching = _inner.HoldAsync().AsTask();
        if (attaching.IsCompletedSuccessfully)
            _ = LockLease.ReleaseUnusedAsync(attaching.Result).AsTask();
        return store.RecordDetachedLeaseEnd(LeaseId, LockEventKind.Lost);
    }
}
