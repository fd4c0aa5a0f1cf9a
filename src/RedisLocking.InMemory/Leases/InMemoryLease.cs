using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Threads;

namespace RedisLocking.Leases;

/// <summary>
/// Represents an in-memory lease, which needs no renewal because it can't outlive its process. The lease is lost if it reaches MaxHold or
/// is force-released, and the next waiter then acquires the lock. It's also lost if the provider is disposed, but the lock then remains
/// held, because the holder's code might still be running.
/// </summary>
internal class InMemoryLease : LockLease, IHolder, ILifetimeOwner
{
    private readonly long _grantedAt;
    private readonly TimeProvider _time;
    private readonly ILeaseTable _table;
    private long _minHoldStart;
    private Alarm? _maxHoldAlarm;
    private Action? _endCallbacks;
    private string? _lossReason;
    private bool _providerDisposed;
    private InMemoryLease? _upgradedLease;

    public InMemoryLease(LeaseGrant grant, ILeaseTable table)
        : base(grant.Token)
    {
        Name = grant.Name;
        LeaseId = grant.LeaseId;
        Terms = grant.Terms;
        Node = new LinkedListNode<IHolder>(this);
        _grantedAt = grant.GrantedAt;
        _minHoldStart = grant.GrantedAt;
        _time = grant.Time;
        _table = table;
    }

    /// <summary>
    /// Gets a value indicating whether the versioned store must delete the entries whose lifetime is bound to this lease. As in Redis, the
    /// entries of an upgraded read lease remain until the write lease is no longer valid.
    /// </summary>
    public bool HasEnded
    {
        get
        {
            if (IsLive)
                return false;
            return !WasUpgraded || Volatile.Read(ref _upgradedLease) is { HasEnded: true };
        }
    }

    public void RegisterEndCallback(Action action) => LifetimeCallbacks.Add(ref _endCallbacks, action);

    public override LockName Name { get; }

    public override string LeaseId { get; }

    public LeaseTerms Terms { get; }

    public override TimeSpan? Ttl => Terms.Ttl;

    /// <summary>Gets the number of permits that the caller requested, or 1 if the lock isn't a semaphore.</summary>
    public int Permits { get; init; } = 1;

    public override LockAccess Access => new(Mode, Permits, Terms.MinHold);

    public virtual LockMode Mode => LockMode.Exclusive;

    public LinkedListNode<IHolder> Node { get; }

    /// <summary>Gets the remaining TTL, as a store would return it. It is always the full TTL, unless MaxHold elapses sooner.</summary>
    public TimeSpan ExpiresIn
    {
        get
        {
            if (RemainingHoldTime is not { } remaining || remaining >= Terms.Ttl)
                return Terms.Ttl;
            return remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero;
        }
    }

    protected override string LossReason => _lossReason ?? $"it was held for its MaxHold of {Terms.MaxHold}";

    private TimeSpan? RemainingHoldTime => Terms.MaxHold - _time.GetElapsedTime(_grantedAt);

    /// <summary>Gets the lock table that the lease belongs to.</summary>
    public ILeaseTable Table => _table;

    public override FlowRules Rules => _table.Rules;

    /// <summary>Returns the remaining minimum hold time, or null if none remains.</summary>
    public TimeSpan? GetRemainingMinHold(GrantMoment now) => Terms.GetRemainingMinHold(_time.GetElapsedTime(_minHoldStart, now.Timestamp));

    public override void RestartMinHold() => _minHoldStart = _time.GetTimestamp();

    /// <summary>Completes the replacement of this lease after an upgrade or downgrade.</summary>
    public void CompleteReplacement(InMemoryLease next)
    {
        RecordReplacement(next);
        CompleteReplacement();
        if (!WasUpgraded)
            return;

        // The entries that are bound to this read lease now remain until the write lease is no longer valid.
        Volatile.Write(ref _upgradedLease, next);
        next.RegisterEndCallback(RunEndCallbacks);
        if (next.HasEnded)
            RunEndCallbacks();
    }

    /// <summary>Starts the timer for MaxHold, if there is a limit. Called once, before a caller gets the lease.</summary>
    public void StartMaxHoldTimer()
    {
        if (Terms.MaxHold is not { } maxHold)
            return;

        _maxHoldAlarm = new Alarm(_time, _grantedAt, maxHold, () => Lose());
        _maxHoldAlarm.Start();
        if (!IsHeld)
            _maxHoldAlarm.Dispose(); // The lease was lost concurrently, so OnEnded might have run before the alarm was assigned.
    }

    public void OnProviderDisposed()
    {
        _providerDisposed = IsHeld;
        Revoke("its provider was disposed");
    }

    public void Revoke(string reason)
    {
        Interlocked.CompareExchange(ref _lossReason, reason, comparand: null);
        Lose();
    }

    protected override bool IsExpired() => RemainingHoldTime <= TimeSpan.Zero;

    protected override ValueTask<Detachment> DetachCoreAsync(TimeSpan? ttl) => new(_table.Detach(this, ttl));

    protected override void BeginRelease(TaskCompletionSource<bool> completion)
    {
        // The alarm can be late, so check the clock to determine whether the lease has already expired.
        var expired = !_providerDisposed && IsExpired();

        // The minimum hold time doesn't apply to a lease that has expired or was marked as unused.
        var wasHeld = _table.ReleaseLock(this, keepsMinHold: !expired && !IsUnused);
        completion.SetResult(wasHeld && !expired);
    }

    protected override void OnEnded(bool lost)
    {
        _maxHoldAlarm?.Dispose();
        if (!WasUpgraded)
            RunEndCallbacks();
        if (lost && !_providerDisposed)
            _table.ReleaseLock(this, keepsMinHold: false);
    }

    private void RunEndCallbacks() => Volatile.Read(ref _endCallbacks)?.Invoke();
}
