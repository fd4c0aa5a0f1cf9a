using System.Globalization;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Leases;

/// <summary>
/// Represents one holder's lease, which uses a <see cref="LockEntry"/> until it's released or lost. The entry represents the lease ID in Redis. When
/// the lease is released, the entry can pass to the next waiter in this process without being released in Redis. Pinning the entry prevents that, so
/// that other operations can rely on the ID in Redis belonging to this lease.
/// </summary>
internal class RedisLease : LockLease, IBackgroundReleasable
{
    private readonly LockEntry _entry;
    private readonly int _leaseIndex;
    private volatile bool _guardsData;
    private TimeSpan _minHoldDelay;

    /// <summary>Initializes a lease. <paramref name="leaseIndex"/> is its zero-based index among the leases of the lock entry.</summary>
    public RedisLease(LockEntry entry, FencingToken token, int leaseIndex)
        : base(token)
    {
        _entry = entry;
        _leaseIndex = leaseIndex;
    }

    public override LockName Name => _entry.Keys.Name;

    public string Kind => _entry.Kind;

    public override TimeSpan? Ttl => _entry.Ttl;

    public TimeSpan? MinHold => _entry.LeaseTerms.MinHold;

    public override LockAccess Access => new(KindSuffix.GetMode(_entry.Id) ?? LockMode.Exclusive, KindSuffix.GetPermits(_entry.Id), MinHold);

    /// <summary>Gets whether releasing the lease must leave the lock held for the rest of <see cref="MinHold"/>.</summary>
    public bool KeepsMinHold => MinHold is not null && !IsUnused && !_entry.WasLost;

    // A lease that guards data (a Redis transaction or entries in the versioned store) is never released in the background, because those
    // operations don't wait for pending releases and would still find the lease in Redis.
    public virtual bool ReleasesInBackground => (_entry.LeaseTerms.ReleaseInBackground ?? Host.ReleasesInBackground) && !_guardsData;

    /// <summary>Gets or sets the time of the acquisition. It's set before any other code receives the lease.</summary>
    public TimeSpan GrantedAt { get; set; }

    /// <summary>Gets the time from which <see cref="MinHold"/> is measured.</summary>
    public TimeSpan MinHoldStartedAt => GrantedAt + _minHoldDelay;

    public override string LeaseId => _leaseIndex == 0 ? _entry.Id : string.Create(CultureInfo.InvariantCulture, $"{_entry.Id}.{_leaseIndex}");

    /// <summary>
    /// Gets an estimate of how many more times the lock entry can pass to another lease in this process. The value is read without the gate.
    /// </summary>
    public int RemainingPasses => _entry.Tokens.RemainingOrRequested;

    protected override string LossReason => _entry.Loss.Description;

    /// <summary>Gets how long it can take to notify all holders that depend on this lease. The timer signals a loss that much earlier.</summary>
    public virtual TimeSpan LossSignalDuration => TimeSpan.Zero;

    public LockEntry Entry => _entry;

    private LeaseHost Host => _entry.Owner.Host;

    /// <summary>
    /// Gets a transaction condition that is true exactly as long as Redis has this pinned lease, or null if the lock type has no such condition.
    /// </summary>
    public Condition? PinCondition => _entry.Owner.GetPinCondition(_entry);

    /// <summary>Makes <see cref="PinCondition"/> true for the rest of the lease's lifetime.</summary>
    /// <exception cref="LockLostException">The lease was lost or released.</exception>
    /// <exception cref="LockUnavailableException">Redis didn't respond.</exception>
    public async Task PinAsync()
    {
        ThrowIfLost();
        _guardsData = true;
        _entry.MarkPinned();

        // Check again, because a concurrent release might have passed the entry to the next lease, which this call must not pin.
        ThrowIfLost();
        try
        {
            var isHeld = await _entry.PinAsync().ConfigureAwait(false);
            if (isHeld)
                return;
        }
        catch (StoreFailure failure)
        {
            throw new LockUnavailableException(Name, $"Lock '{Name}' cannot guard a transaction now: {failure.Message}.", failure);
        }

        // Redis no longer has the entry. Prefer the lease's own exception, which also covers a concurrent release.
        ThrowIfLost();
        throw _entry.Loss.ToException(Name);
    }

    /// <summary>Gets the Redis key of the lock.</summary>
    public string LockKey => _entry.Keys.Lock;

    /// <summary>
    /// Prevents the lock entry from passing to another lease in this process, and returns its ID, or null if the lease was lost or released. For the
    /// rest of the lease's lifetime, the value of the lock's key is this ID, possibly with the mark that indicates waiting processes.
    /// </summary>
    public string? PinLocally()
    {
        if (!IsLive)
            return null;
        _guardsData = true;
        _entry.MarkPinned();

        // Check again, for the same reason as in PinAsync.
        return IsLive ? _entry.Id : null;
    }

    /// <summary>Gets the logical database of the lock, or null for a quorum.</summary>
    public int? Database => Host.Connection?.Database;

    public override FlowRules Rules => Host.Rules;

    public override bool IsLossUnintended => _entry.Loss == LossCause.Expired || _entry.Loss == LossCause.Rejected;

    public override bool HasMaxHoldElapsed => _entry.Host.Clock.Now - GrantedAt >= _entry.LeaseTerms.MaxHold;

    public override void RestartMinHold() => _minHoldDelay = MinHold is null ? TimeSpan.Zero : Host.Clock.Now - GrantedAt;

    /// <summary>Marks the lease as lost because its lock entry was lost.</summary>
    public void OnEntryLost() => Lose();

    protected override async ValueTask<Detachment> DetachCoreAsync(TimeSpan? ttl)
    {
        // Prevent further passes in this process. Then check for a concurrent release, as in PinAsync.
        _entry.MarkPinned();
        ThrowIfLost();
        return await _entry.Owner.DetachAsync(_entry, ttl ?? _entry.Ttl).ConfigureAwait(false);
    }

    protected override void OnDetached() => _entry.Supersede();

    protected override bool IsExpired()
    {
        if (!_entry.IsInvalid)
            return false;
        _entry.Expire();
        return true;
    }

    protected override void OnEnded(bool lost)
    {
        Host.OnEnded(this);
        if (lost)
            Host.OnLost(this, _entry.Loss);
        Host.EndCallbacks.OnEnded(this, lost);
    }

    protected override void BeginRelease(TaskCompletionSource<bool> completion)
    {
        if (LockActivities.HasListeners)
            _ = ReleaseTracedAsync(completion);
        else
            _entry.Owner.Release(_entry, completion);
    }

    protected override bool TryContinueInBackground(Task<bool> release)
    {
        if (!ReleasesInBackground)
            return false;
        var isAlreadyConfirmed = release is { IsCompletedSuccessfully: true, Result: true };
        if (isAlreadyConfirmed)
            return false;
        var isWithinLimit = Host.Background.Add(this, release);
        if (!isWithinLimit)
            return false;

        // Notify the owner now, so that it sends the next acquire attempt without waiting for the reply to the release. With a quorum, the owner
        // must wait, because the reply indicates whether other processes are waiting and should try first.
        if (_entry.HasEnded && !Host.IsQuorum)
            _entry.Owner.OnReleased(_entry);
        return true;
    }

    private async Task ReleaseTracedAsync(TaskCompletionSource<bool> result)
    {
        using var span = LockActivities.StartRelease(Name, Kind);
        Host.Traces?.Clear(_entry.Keys);
        var released = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _entry.Owner.Release(_entry, released);
        try
        {
            var wasHeld = await BlockedThread.Relay(released.Task).ConfigureAwait(false);
            span.Activity.SetResult(wasHeld ? LockResults.Released : LockResults.NotOurs);
            result.SetResult(wasHeld);
        }
        catch (LockUnavailableException failure)
        {
            span.Activity.SetFailed(LockResults.Unavailable, failure);
            result.SetException(failure);
            _ = result.Task.Exception; // Marks the exception as observed, because the holder might not await the task.
        }
    }
}
