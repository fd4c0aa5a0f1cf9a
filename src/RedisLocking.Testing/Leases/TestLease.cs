using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Threads;

namespace RedisLocking.Testing.Leases;

/// <summary>Wraps a lease of the in-memory provider, so that a test can revoke it, or delay or fail its release.</summary>
/// <remarks>The inner lease has no <c>MaxHold</c>. This class enforces that limit instead, so that it handles every loss of the lease itself.</remarks>
internal class TestLease : LockLease, IHeldLease
{
    private readonly ILockLease _inner;
    private readonly TestStore _store;
    private readonly long _acquiredAt;
    private Alarm? _maxHoldAlarm;

    // The reason for the loss. Only the first one is recorded.
    private string? _lossReason;

    // Whether the lease was lost because the provider was disposed. The inner lock then remains held until the holder releases it.
    private bool _isLostWithProvider;
    private bool _isReleased;

    public TestLease(ILockLease inner, TimeSpan? maxHold, TestStore store)
        : base(inner.FencingToken)
    {
        _inner = inner;
        _store = store;
        _acquiredAt = store.Time.GetTimestamp();
        MaxHold = maxHold;
    }

    public override LockName Name => _inner.Name;

    public override string LeaseId => _inner.LeaseId;

    public override TimeSpan? Ttl => _inner.Ttl;

    public override LockAccess Access => LockAccess.From(_inner);

    protected TimeSpan? MaxHold { get; }

    protected override string LossReason => _lossReason!;

    public override FlowRules Rules => _store.Rules;

    /// <summary>Gets the lease of the in-memory provider.</summary>
    public ILockLease Inner => _inner;

    public override void RestartMinHold() => (_inner as LockLease)?.RestartMinHold();

    /// <summary>Starts the MaxHold timer. Called once, before the code under test receives the lease.</summary>
    public void StartMaxHold()
    {
        if (MaxHold is not { } maxHold)
            return;

        _maxHoldAlarm = new Alarm(_store.Time, _acquiredAt, maxHold, OnMaxHoldElapsed);
        _maxHoldAlarm.Start();
        if (!IsHeld)
            _maxHoldAlarm.Dispose(); // The lease became invalid before this alarm was set.
    }

    /// <summary>Marks the lease as lost and releases the lock. Returns false if the lease was no longer held.</summary>
    /// <param name="reason">The reason, as a clause that completes an error message.</param>
    public bool Revoke(string reason)
    {
        Interlocked.CompareExchange(ref _lossReason, reason, null);
        return Lose();
    }

    /// <summary>
    /// Marks the lease as lost because its provider is disposed. The lock remains held until the holder releases it, because the holder's code
    /// might still be running.
    /// </summary>
    public void OnProviderDisposed()
    {
        _isLostWithProvider = IsHeld;
        Revoke("its provider was disposed");
    }

    protected override bool IsExpired()
    {
        if (MaxHold is not { } maxHold || _store.Time.GetElapsedTime(_acquiredAt) < maxHold)
            return false;

        Interlocked.CompareExchange(ref _lossReason, FormatMaxHoldReason(maxHold), null);
        return true;
    }

    protected override async ValueTask<Detachment> DetachCoreAsync(TimeSpan? ttl)
    {
        await _store.SimulateCallAndRecordOutageAsync([Name], FencingToken, CancellationToken.None).ConfigureAwait(false);
        var handle = await _inner.DetachAsync(ttl).ConfigureAwait(false);
        var grant = LeaseHandleFormat.Read(handle)[0];
        _store.AddDetached(grant);
        return new Detachment(grant, new TestDetachedLease(grant, _store));
    }

    protected override void BeginRelease(TaskCompletionSource<bool> completion) => _ = CompleteReleaseAsync(completion);

    protected override void OnEnded(bool lost)
    {
        _isReleased = !lost;
        _maxHoldAlarm?.Dispose();
        _store.Remove(this);
        if (!lost)
            return;

        _store.History.Add(LockEventKind.Lost, Name, FencingToken);
        if (!_isLostWithProvider)
            ReleaseInner(keepsMinHold: false);
    }

    private void OnMaxHoldElapsed() => Revoke(FormatMaxHoldReason(MaxHold!.Value));

    private static string FormatMaxHoldReason(TimeSpan maxHold) => $"it was held for its MaxHold of {maxHold}";

    private async Task CompleteReleaseAsync(TaskCompletionSource<bool> completion)
    {
        try
        {
            var wasHeld = await ReleaseCoreAsync().ConfigureAwait(false);
            completion.SetResult(wasHeld);
        }
        catch (LockUnavailableException unavailable)
        {
            completion.SetException(unavailable);
        }
    }

    private async Task<bool> ReleaseCoreAsync()
    {
        // If the lease was lost, OnEnded has already released the lock, unless the cause was the disposal of the provider.
        var isLockStillHeld = _isReleased || _isLostWithProvider;
        if (!isLockStillHeld)
            return false;

        // The MaxHold timer can fire late, so check the clock to determine whether the lease has already expired.
        var expired = IsExpired();
        var keepsMinHold = !expired && !IsUnused;
        var callResult = await _store.SimulateCallAsync([Name], CancellationToken.None).ConfigureAwait(false);
        if (callResult is { } failure)
        {
            _store.History.Add(LockEventKind.Unavailable, Name, FencingToken);
            failure.Outage.RunWhenOver(() => ReleaseInner(keepsMinHold));
            throw TestStore.CreateUnavailableException(Name);
        }

        _store.History.Add(expired ? LockEventKind.Lost : LockEventKind.Released, Name, FencingToken);
        ReleaseInner(keepsMinHold);
        return !expired;
    }

    // A release in the in-memory provider never fails, and completes synchronously.
    private void ReleaseInner(bool keepsMinHold)
    {
        if (keepsMinHold)
            _ = _inner.DisposeAsync().AsTask();
        else
            _ = ReleaseUnusedAsync(_inner).AsTask();

        // Multiple callers can attach to the same detached lease. A release by one of them revokes the leases of the others.
        var isAttachedThroughHandle = LeaseId.StartsWith(LeaseIdText.DetachedPrefix, StringComparison.Ordinal);
        if (isAttachedThroughHandle)
            _store.OnDetachedLeaseReleased(LeaseId, except: this);
    }
}
