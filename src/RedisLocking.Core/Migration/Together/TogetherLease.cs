using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Threads;

namespace RedisLocking.Core.Migration.Together;

/// <summary>Represents a lock that is held in both libraries. The lease is lost as soon as either library loses its lock.</summary>
/// <remarks>The <em>old library</em> is the lock library that the application is migrating from, such as DistributedLock or RedLock.net.</remarks>
internal sealed class TogetherLease : LockLease
{
    private readonly ILockLease _inner;
    private readonly IOldLease _old;
    private readonly TogetherProvider _provider;

    // Reading the value releases the old lock, at most once. The task's result is the old library's exception, or null on success.
    private readonly Lazy<Task<Exception?>> _oldRelease;

    private TogetherLease(ILockLease inner, IOldLease old, TogetherProvider provider)
        : base(inner.FencingToken)
    {
        _inner = inner;
        _old = old;
        _provider = provider;
        _oldRelease = new Lazy<Task<Exception?>>(ReleaseOldAsync);
    }

    public override LockName Name => _inner.Name;

    public override string LeaseId => _inner.LeaseId;

    public override TimeSpan? Ttl => _inner.Ttl;

    // LockAccess.From assumes that a third-party lease satisfies any MinHold, but TogetherWith doesn't support MinHold.
    public override LockAccess Access => LockAccess.From(_inner) with { MinHold = null };

    public override FlowRules Rules => _provider.Rules;

    /// <summary>Gets the RedisLocking lease.</summary>
    public ILockLease Inner => _inner;

    protected override string LossReason => _inner.Lost.IsCancellationRequested ? "RedisLocking lost it" : "the old library lost it";

    /// <summary>Creates a lease, and subscribes it to the loss of both locks.</summary>
    public static TogetherLease Start(ILockLease inner, IOldLease old, TogetherProvider provider)
    {
        var lease = new TogetherLease(inner, old, provider);
        inner.Lost.UnsafeRegister(static lease => ((TogetherLease)lease!).Lose(), lease);
        old.Lost.UnsafeRegister(static lease => ((TogetherLease)lease!).Lose(), lease);
        return lease;
    }

    public static NotSupportedException CreateDetachException(LockName name) =>
        new($"Cannot detach the lease on lock '{name}' because the old library also holds the lock. Remove TogetherWith before you use detached leases.");

    protected override bool IsExpired() => _inner.Lost.IsCancellationRequested || !_old.IsHeld;

    protected override ValueTask<Detachment> DetachCoreAsync(TimeSpan? ttl) => throw CreateDetachException(Name);

    protected override void BeginRelease(TaskCompletionSource<bool> completion) => _ = ReleaseBothAsync(completion);

    // A holder that hangs must not keep the old lock after its MaxHold has elapsed or an administrator has revoked its lease.
    // The old library and the logger can block, so the release doesn't run on the thread that signals the loss.
    protected override void OnEnded(bool lost)
    {
        if (lost && _inner.Lost.IsCancellationRequested)
            _ = Task.Run(() => _oldRelease.Value);
    }

    // Release the old lock first, so that it's available to the next caller that acquires the RedisLocking lock.
    private async Task ReleaseBothAsync(TaskCompletionSource<bool> result)
    {
        var wasOldHeld = _old.IsHeld;
        var failure = await _oldRelease.Value.ConfigureAwait(false);
        try
        {
            var wasInnerHeld = await BlockedThread.Relay(_inner.ReleaseAsync().AsTask()).ConfigureAwait(false);
            if (failure is null)
            {
                result.SetResult(wasInnerHeld && wasOldHeld);
                return;
            }

            var message = $"The old library failed to release lock '{Name}', so it remains held there until it expires: {failure.Message}";
            result.SetException(new LockUnavailableException(Name, message, failure));
        }
        catch (Exception exception)
        {
            // The inner provider can be the application's wrapper, which might throw any exception. The caller must not wait forever.
            result.SetException(exception);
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
