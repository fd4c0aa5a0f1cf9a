using System.Globalization;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Leases;

/// <summary>The lease of one holder, which uses a <see cref="Hold"/> until it is released or lost.</summary>
internal class RedisLease : LockLease, IBackgroundReleasable
{
    private readonly Hold _hold;
    private readonly int _pass;
    private volatile bool _guardsData;
    private TimeSpan _minHoldDelay;

    /// <summary>Creates a lease. <paramref name="pass"/> is its number among the leases of the hold, starting at 0.</summary>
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

    /// <summary>Whether its release must keep the lock for the rest of <see cref="MinHold"/>.</summary>
    public bool KeepsMinHold => MinHold is not null && !IsGivenBack && !_hold.WasLost;

    // Transactions and entries of the versioned store that depend on the lease do not know of open releases.
    public virtual bool ReleasesInBackground => (_hold.For.ReleaseInBackground ?? Host.ReleasesInBackground) && !_guardsData;

    /// <summary>The coordinator sets it before any other code gets the lease.</summary>
    public TimeSpan GrantedAt { get; set; }

    /// <summary>When <see cref="MinHold"/> began.</summary>
    public TimeSpan MinHoldFrom => GrantedAt + _minHoldDelay;

    public override string LeaseId => _pass == 0 ? _hold.Id : string.Create(CultureInfo.InvariantCulture, $"{_hold.Id}.{_pass}");

    /// <summary>An estimate of how many more times the hold can pass to another lease in this process. Read without the gate.</summary>
    public int PassesLeft => _hold.Tokens.LeftSoon;

    protected override string WhyLost => _hold.Loss.Why;

    /// <summary>How long it may take to tell all holders that depend on this lease. Its timer gives up that much earlier.</summary>
    public virtual TimeSpan TimeToSignal => TimeSpan.Zero;

    public Hold Hold => _hold;

    private LeaseHost Host => _hold.Owner.Host;

    /// <summary>A condition that is true in Redis exactly while this pinned lease lasts. Null if there is no such condition.</summary>
    public Condition? PinnedBy => _hold.Owner.PinnedBy(_hold);

    /// <summary>Makes <see cref="PinnedBy"/> true for as long as this lease lasts.</summary>
    /// <exception cref="LockLostException">The lease has ended.</exception>
    /// <exception cref="LockUnavailableException">Redis did not answer.</exception>
    public async Task PinAsync()
    {
        ThrowIfLost();
        _guardsData = true;
        _hold.MarkPinned();

        // Checked again, because an earlier release may have passed the hold to the next lease, which is not pinned here.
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
        throw new LockLostException(Name, $"The lease of lock '{Name}' is lost: {WhyLost}. Somebody else may hold it now.");
    }

    /// <summary>The key of the lock.</summary>
    public string LockKey => _hold.Keys.Lock;

    /// <summary>
    /// The value of the lock's key, with or without the mark, for as long as this lease lasts. The hold then no longer passes to another lease in this
    /// process. Null if the lease has ended.
    /// </summary>
    public string? KeepAsItIs()
    {
        if (!IsLive)
            return null;
        _guardsData = true;
        _hold.MarkPinned();

        // Checked again, for the same reason as in PinAsync.
        return IsLive ? _hold.Id : null;
    }

    /// <summary>The logical database of the lock. Null if it is on several servers.</summary>
    public int? Database => Host.Connection?.Database;

    public override FlowRules Rules => Host.Rules;

    public override void RestartMinHold() => _minHoldDelay = MinHold is null ? TimeSpan.Zero : Host.Clock.Now - GrantedAt;

    /// <summary>Called when the hold has ended.</summary>
    public void LoseWithHold() => Lose();

    protected override async ValueTask<Detachment> DetachCoreAsync(TimeSpan? ttl)
    {
        // No more hand-offs inside the process. Checked again, for the same reason as in PinAsync.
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
        if (!ReleasesInBackground || release is { IsCompletedSuccessfully: true, Result: true } || !Host.Background.Add(this, release))
            return false;

        // The next acquire can then follow the release at once. A quorum first learns from the answer whether other processes have the turn.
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
            _ = answer.Task.Exception; // Marks the exception as observed, because the holder may not await the task.
        }
    }
}
