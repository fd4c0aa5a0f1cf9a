using System.Globalization;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Leases;

/// <summary>Represents one holder's lease, which uses a <see cref="Hold"/> until it's released or lost.</summary>
internal class RedisLease : LockLease, IBackgroundReleasable
{
    private readonly Hold _hold;
    private readonly int _pass;
    private volatile bool _guardsData;
    private TimeSpan _minHoldDelay;

    /// <summary>Initializes a lease. <paramref name="pass"/> is its zero-based index among the leases of the lock entry.</summary>
    public RedisLease(Hold hold, FencingToken token, int pass)
        : base(token)
    {
        _hold = hold;
        _pass = pass;
    }

    public override LockName Name => _hold.Keys.Name;

    public string Kind => _hold.Kind;

    public override TimeSpan? Ttl => _hold.Ttl;

    public TimeSpan? MinHold => _hold.For.MinHold;

    public override LockAccess Access => new(KindSuffix.ModeOf(_hold.Id) ?? LockMode.Exclusive, KindSuffix.PermitsOfId(_hold.Id), MinHold);

    /// <summary>Gets whether releasing the lease must leave the lock held for the rest of <see cref="MinHold"/>.</summary>
    public bool KeepsMinHold => MinHold is not null && !IsGivenBack && !_hold.WasLost;

    // Transactions and versioned store entries that depend on the lease can't wait for a background release, so such a lease is
    // released in the foreground.
    public virtual bool ReleasesInBackground => (_hold.For.ReleaseInBackground ?? Host.ReleasesInBackground) && !_guardsData;

    /// <summary>Gets or sets the time of the acquisition. The coordinator sets it before any other code receives the lease.</summary>
    public TimeSpan GrantedAt { get; set; }

    /// <summary>Gets the time from which <see cref="MinHold"/> is measured.</summary>
    public TimeSpan MinHoldFrom => GrantedAt + _minHoldDelay;

    public override string LeaseId => _pass == 0 ? _hold.Id : string.Create(CultureInfo.InvariantCulture, $"{_hold.Id}.{_pass}");

    /// <summary>
    /// Gets an estimate of how many more times the lock entry can pass to another lease in this process. The value is read without the gate.
    /// </summary>
    public int PassesLeft => _hold.Tokens.LeftSoon;

    protected override string WhyLost => _hold.Loss.Why;

    /// <summary>Gets how long it can take to notify all holders that depend on this lease. The timer signals a loss that much earlier.</summary>
    public virtual TimeSpan TimeToSignal => TimeSpan.Zero;

    public Hold Hold => _hold;

    private LeaseHost Host => _hold.Owner.Host;

    /// <summary>
    /// Gets a transaction condition that is true exactly as long as Redis has this pinned lease, or null if the lock type has no such condition.
    /// </summary>
    public Condition? PinnedBy => _hold.Owner.PinnedBy(_hold);

    /// <summary>Makes <see cref="PinnedBy"/> true for the rest of the lease's lifetime.</summary>
    /// <exception cref="LockLostException">The lease was lost or released.</exception>
    /// <exception cref="LockUnavailableException">Redis didn't respond.</exception>
    public async Task PinAsync()
    {
        ThrowIfLost();
        _guardsData = true;
        _hold.MarkPinned();

        // Check again, because a concurrent release might have passed the entry to the next lease, which this call must not pin.
        ThrowIfLost();
        try
        {
            if (await _hold.PinAsync().ConfigureAwait(false))
                return;
        }
        catch (StoreFailure failure)
        {
            throw new LockUnavailableException(Name, $"Lock '{Name}' cannot guard a transaction now: {failure.Message}.", failure);
        }

        ThrowIfLost();
        throw _hold.Loss.ToException(Name);
    }

    /// <summary>Gets the Redis key of the lock.</summary>
    public string LockKey => _hold.Keys.Lock;

    /// <summary>
    /// Prevents the lock entry from passing to another lease in this process, and returns its ID, or null if the lease was lost or released. The
    /// lock's key has this value, with or without the waiter mark, for the rest of the lease's lifetime.
    /// </summary>
    public string? KeepAsItIs()
    {
        if (!IsLive)
            return null;
        _guardsData = true;
        _hold.MarkPinned();

        // Check again, for the same reason as in PinAsync.
        return IsLive ? _hold.Id : null;
    }

    /// <summary>Gets the logical database of the lock, or null for a quorum.</summary>
    public int? Database => Host.Connection?.Database;

    public override FlowRules Rules => Host.Rules;

    public override bool IsLossUnintended => _hold.Loss == LossCause.Expired || _hold.Loss == LossCause.Refused;

    public override void RestartMinHold() => _minHoldDelay = MinHold is null ? TimeSpan.Zero : Host.Clock.Now - GrantedAt;

    /// <summary>Marks the lease as lost because its lock entry was lost.</summary>
    public void LoseWithHold() => Lose();

    protected override async ValueTask<Detachment> DetachCoreAsync(TimeSpan? ttl)
    {
        // Prevent further passes in this process. Then check for a concurrent release, as in PinAsync.
        _hold.MarkPinned();
        ThrowIfLost();
        return await _hold.Owner.DetachAsync(_hold, ttl ?? _hold.Ttl).ConfigureAwait(false);
    }

    protected override void OnDetached() => _hold.Supersede();

    protected override bool IsExpired()
    {
        if (!_hold.IsOver)
            return false;
        _hold.Expire();
        return true;
    }

    protected override void OnEnded(bool lost)
    {
        Host.Ended(this);
        if (lost)
            Host.Lost(this, _hold.Loss);
        Host.Ends.OnEnded(this, lost);
    }

    protected override void BeginRelease(TaskCompletionSource<bool> answer)
    {
        if (LockActivities.HasListeners)
            _ = ReleaseTracedAsync(answer);
        else
            _hold.Owner.Release(_hold, answer);
    }

    protected override bool TryContinueInBackground(Task<bool> release)
    {
        if (!ReleasesInBackground || release is { IsCompletedSuccessfully: true, Result: true })
            return false;
        var isWithinLimit = Host.Background.Add(this, release);
        if (!isWithinLimit)
            return false;

        // Let the next acquire attempt follow the release immediately. A quorum must wait for the reply, which indicates whether
        // other processes go first.
        if (_hold.HasEnded && Host.Connection is not null)
            _hold.Owner.OnReleased(_hold);
        return true;
    }

    private async Task ReleaseTracedAsync(TaskCompletionSource<bool> answer)
    {
        using var span = LockActivities.StartRelease(Name, Kind);
        Host.Traces?.Clear(_hold.Keys);
        var released = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _hold.Owner.Release(_hold, released);
        try
        {
            var ours = await BlockedThread.Relay(released.Task).ConfigureAwait(false);
            span.Activity.Ended(ours ? LockResults.Released : LockResults.NotOurs);
            answer.SetResult(ours);
        }
        catch (LockUnavailableException failure)
        {
            span.Activity.Failed(LockResults.Unavailable, failure);
            answer.SetException(failure);
            _ = answer.Task.Exception; // Marks the exception as observed, because the holder might not await the task.
        }
    }
}
