using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Acquisition;

/// <summary>
/// Represents a call that releases a lock entry in Redis. <paramref name="result"/> receives whether the lock was still held, and is null if no
/// caller waits for the result.
/// </summary>
internal sealed class ReleaseCall(LockCoordinator coordinator, LockEntry entry, TaskCompletionSource<bool>? result) : BatchedCall
{
    // A mutex's value in Redis gets a mark when a waiter joins its queue, or when a transaction depends on it (a pin). Some servers can release an unmarked
    // lock slightly faster. The lock is assumed to be unmarked only after a short hold time: the longer a lock is held, the more likely it has a waiter, and
    // the less a few microseconds matter.
    private static readonly TimeSpan ShortHoldTime = TimeSpan.FromMilliseconds(10);

    public override LockKeys Keys => entry.Keys;

    public override string Id => entry.Id;

    public override bool IsProbablyUnmarked => !entry.IsPinned && !entry.IsContended && WasHeldBriefly;

    public override bool MayHaveBlockedCaller => coordinator.MayHaveBlockedCaller;

    private bool WasHeldBriefly => entry.Lease is { } lease && entry.Host.Clock.Now - lease.GrantedAt < ShortHoldTime;

    public void Send(LockKind kind)
    {
        var minHoldEnd = entry.Lease is { KeepsMinHold: true } lease ? kind.FindMinHoldEnd(lease) : null;
        if (minHoldEnd is { } end)
            _ = ReleaseWithMinHoldAsync(kind, end);
        else
            kind.Store.Releases.Send(this);
    }

    public override void OnReply(long reply)
    {
        // A lease expires on the local clock before it expires in Redis, so Redis might still have it after its holder was notified of the loss.
        var wasHeld = reply != 0 && !entry.WasLost;
        if (result is not null)
            coordinator.Host.OnReleased(entry, wasHeld);

        // Complete the result last. Otherwise, the caller's next acquisition could join this coordinator, and be logged in the context of this release.
        coordinator.OnReleased(entry);
        result?.SetResult(wasHeld);
    }

    public override void OnFailure(StoreFailure failure)
    {
        // The release might not have run, so keep trying to remove the ID in the background.
        coordinator.Sweep(entry);
        Fail(failure);
    }

    private async Task ReleaseWithMinHoldAsync(LockKind kind, MinHoldEnd end)
    {
        bool wasHeld;
        try
        {
            wasHeld = await kind.ReleaseWithMinHoldAsync(Keys, Id, end).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            Fail(ServerErrors.ToFailure(error));
            return;
        }

        OnReply(wasHeld ? 1 : 0);
    }

    private void Fail(StoreFailure failure)
    {
        if (result is not null)
            coordinator.Host.OnReleaseFailed(entry, failure);

        coordinator.OnReleased(entry);
        result?.SetException(CreateException(failure));
        _ = result?.Task.Exception; // Marks the exception as observed, because the holder might not await the task.
    }

    private LockUnavailableException CreateException(StoreFailure failure)
    {
        var outcome = coordinator.Host.IsClosing
            ? "The provider has been disposed, so the lock might stay held until its TTL expires. Release leases before you dispose their provider."
            : "The lock is released as soon as Redis responds, or when its TTL expires.";
        var message = $"The release of lock '{entry.Keys.Name}' was not confirmed: {failure.Message}. {outcome}";
        return new LockUnavailableException(entry.Keys.Name, message, failure);
    }
}
