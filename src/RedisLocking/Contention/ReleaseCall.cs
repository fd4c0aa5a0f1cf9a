using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Contention;

/// <summary>
/// Represents a call that releases a lock entry in Redis. <paramref name="answer"/> receives whether the lock was still held, and is null if no
/// caller waits for the result.
/// </summary>
internal sealed class ReleaseCall(LockCoordinator coordinator, Hold hold, TaskCompletionSource<bool>? answer) : BatchedCall
{
    // The longer a lock is held, the more likely it has a waiter, and the less a few microseconds saved on its release matter.
    private static readonly TimeSpan ShortHold = TimeSpan.FromMilliseconds(10);

    public override LockKeys Keys => hold.Keys;

    public override string Id => hold.Id;

    public override bool IsProbablyUnmarked =>
        !hold.IsPinned && !hold.IsContended && hold.Lease is { } lease && hold.Host.Clock.Now - lease.GrantedAt < ShortHold;

    public void Send(LockKind kind)
    {
        if (hold.Lease is { KeepsMinHold: true } lease && kind.FindMinHoldEnd(lease) is { } end)
            _ = ReleaseAtAsync(kind, end);
        else
            kind.Store.Releases.Send(this);
    }

    public override void OnReply(long reply)
    {
        if (answer is not null)
        {
            // A lease expires on the local clock before it expires in Redis, so Redis might still have it after its holder was notified of the loss.
            var stillOurs = reply != 0 && !hold.WasLost;
            coordinator.Host.Released(hold, stillOurs);
            answer.SetResult(stillOurs);
        }

        coordinator.OnReleased(hold);
    }

    public override void OnFailure(StoreFailure failure)
    {
        coordinator.Sweep(hold);
        Fail(failure);
    }

    private async Task ReleaseAtAsync(LockKind kind, MinHoldEnd end)
    {
        bool wasHeld;
        try
        {
            wasHeld = await kind.ReleaseAtAsync(Keys, Id, end).ConfigureAwait(false);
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
        if (answer is not null)
        {
            coordinator.Host.ReleaseFailed(hold, failure);
            var outcome = coordinator.Host.IsClosing
                ? "The provider has been disposed, so the lock might stay held until its TTL expires. Release leases before you dispose their provider."
                : "The lock is released as soon as Redis responds, or when its TTL expires.";
            var message = $"The release of lock '{hold.Keys.Name}' was not confirmed: {failure.Message}. {outcome}";
            answer.SetException(new LockUnavailableException(hold.Keys.Name, message, failure));
            _ = answer.Task.Exception; // Marks the exception as observed, because the holder might not await the task.
        }

        coordinator.OnReleased(hold);
    }
}
