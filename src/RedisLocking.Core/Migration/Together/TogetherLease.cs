using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Threads;

namespace RedisLocking.Core.Migration.Together;

/// <summary>Represents a lock that is held in both libraries. The lease is lost as soon as either library loses its lock.</summary>
internal sealed class TogetherLease : LockLease
{
    private readonly ILockLease _ours;
    private readonly IOldHold _old;
    private readonly TogetherProvider _provider;
    private readonly Lazy<Task<Exception?>> _oldRelease;

    private TogetherLease(ILockLease ours, IOldHold old, TogetherProvider provider)
        : base(ours.FencingToken)
    {
        _ours = ours;
        _old = old;
        _provider = provider;
        _oldRelease = new Lazy<Task<Exception?>>(ReleaseOldAsync);
    }

    public override LockName Name => _ours.Name;

    public override string LeaseId => _ours.LeaseId;

    public override TimeSpan? Ttl => _ours.Ttl;

    public override LockAccess Access => LockAccess.Of(_ours) with { MinHold = null };

    public override FlowRules Rules => _provider.Rules;

    /// <summary>Gets the RedisLocking lease.</summary>
    public ILockLease Ours => _ours;

    protected override string WhyLost => _ours.Lost.IsCancellationRequested ? "RedisLocking lost it" : "the old library lost it";

    public static TogetherLease Start(ILockLease ours, IOldHold old, TogetherProvider provider)
    {
        var lease = new TogetherLease(ours, old, provider);
        ours.Lost.UnsafeRegister(static lease => ((TogetherLease)lease!).Lose(), lease);
        old.Lost.UnsafeRegister(static lease => ((TogetherLease)lease!).Lose(), lease);
        return lease;
    }

    public static NotSupportedException CannotBeDetached(LockName name) =>
        new($"Cannot detach the lease on lock '{name}' because the old library also holds the lock. Remove TogetherWith before you use detached leases.");

    protected override bool IsExpired() => _ours.Lost.IsCancellationRequested || !_old.IsHeld;

    protected override ValueTask<Detachment> DetachCoreAsync(TimeSpan? ttl) => throw CannotBeDetached(Name);

    protected override void BeginRelease(TaskCompletionSource<bool> answer) => _ = ReleaseBothAsync(answer);

    // A holder that hangs must not keep the old lock after its MaxHold has elapsed or an administrator has revoked its lease.
    // The old library and the logger can block, so the release doesn't run on the thread that signals the loss.
    protected override void OnEnded(bool lost)
    {
        if (lost && _ours.Lost.IsCancellationRequested)
            _ = Task.Run(() => _oldRelease.Value);
    }

    // Release the old lock first, so that it's available to the next caller that acquires the RedisLocking lock.
    private async Task ReleaseBothAsync(TaskCompletionSource<bool> answer)
    {
        var wasHeld = _old.IsHeld;
        var failure = await _oldRelease.Value.ConfigureAwait(false);
        try
        {
            var wasOurs = await BlockedThread.Relay(_ours.ReleaseAsync().AsTask()).ConfigureAwait(false);
            if (failure is null)
            {
                answer.SetResult(wasOurs && wasHeld);
                return;
            }

            var message = $"The old library failed to release lock '{Name}', so it remains held there until it expires: {failure.Message}";
            answer.SetException(new LockUnavailableException(Name, message, failure));
        }
        catch (LockUnavailableException unavailable)
        {
            answer.SetException(unavailable);
        }
    }

    private async Task<Exception?> ReleaseOldAsync()
    {
        try
        {
            await _old.ReleaseAsync().ConfigureAwait(false);
            return null;
        }
        catch (Exception failure)
        {
            _provider.Logger.OldReleaseFailed(Name, failure.Message);
            return failure;
        }
    }
}
