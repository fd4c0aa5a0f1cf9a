using RedisLocking.Core.Locks;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Leases;

/// <summary>
/// Represents a lock entry: a lease ID that is stored in a lock in Redis and that this process renews. Consecutive leases in this process can use the
/// same entry. The entry's owner is the object that manages the lock in this process and sends the entry's calls to Redis.
/// </summary>
/// <remarks>
/// <para>
/// An entry is valid until its local deadline, which is the time at which the last successful request to set its TTL was sent, plus the TTL, minus a
/// safety margin. Each successful renewal extends the deadline, and a failed renewal is retried until the deadline.
/// </para>
/// <para>An entry is in one of three states:</para>
/// <list type="bullet">
/// <item>
/// Active. The timing wheel calls <see cref="OnDue"/> when a renewal is due, and at the deadline if a renewal is still pending. The entry is also the
/// call that renews it, so a lease needs no timer or task. An active entry can be pinned, which keeps it from passing to another lease.
/// </item>
/// <item>Released or replaced (<see cref="TryMarkReleased"/>, <see cref="Supersede"/>). The entry is no longer renewed.</item>
/// <item>
/// Lost (<see cref="TryMarkLost"/>), because the deadline passed, Redis no longer has the entry, the maximum hold time was reached, its session is
/// over, or the provider was disposed, or for another <see cref="LossCause"/>, such as a forced release.
/// </item>
/// </list>
/// <para>
/// An entry leaves the active state exactly once and never returns to it. Its deadline never decreases, and at most one renewal is in flight, apart
/// from the calls that pin the entry or reserve tokens.
/// </para>
/// <para>
/// An entry in a session has a very long TTL and relies on the session's renewals. However, a promoted replica might have the session but not the
/// entry. A new entry is therefore renewed as if it had the session's TTL, until a renewal succeeds that was sent at least one session TTL after the
/// acquisition. From then on, a server on which the session is still alive must have received one of the session's later renewals, and therefore also
/// the earlier write of the entry.
/// </para>
/// </remarks>
internal sealed partial class LockEntry : BatchedCall, IScheduled
{
    // The flags of _state.
    private const int Ended = 1;
    private const int Pinned = 2;
    private const int Lost = 4;
    private const int Renewing = 8;
    private const int RenewalRequested = 16;

    private readonly ILockEntryOwner _owner;
    private readonly LeaseTerms _terms;

    // Until this time, a renewal extends the deadline only by the session's TTL (see the remarks). Zero if the entry isn't in a session.
    private readonly TimeSpan _usesSessionTtlUntil;

    private long _deadlineTicks;
    private int _state;
    private volatile bool _isBeingReplaced;
    private bool _hasLoggedHeldOverTtl;
    private byte _lossCauseNumber;
    private RedisLease? _lease;
    private WheelLinks _links;

    /// <summary>Initializes a lock entry that is valid until <paramref name="deadline"/>.</summary>
    public LockEntry(ILockEntryOwner owner, string id, LeaseTerms terms, TimeSpan deadline)
    {
        _owner = owner;
        _terms = terms;
        _deadlineTicks = deadline.Ticks;
        _usesSessionTtlUntil = GetEndOfSessionTtlPhase();
        _state = terms.MinHold is null ? 0 : Pinned;
        Id = id;
    }

    public ILockEntryOwner Owner => _owner;

    public string Kind => _owner.Kind;

    /// <summary>Gets the lease ID that is stored in Redis.</summary>
    public override string Id { get; }

    public override LockKeys Keys => _owner.Keys;

    /// <summary>The reserved fencing tokens that haven't been used yet. Guarded by the owner's gate.</summary>
    public ReservedTokens Tokens;

    /// <summary>
    /// Gets the time at which the entry expires unless it's renewed. In a session, this is the earlier of its deadline and the session's.
    /// </summary>
    public TimeSpan ExpiresAt
    {
        get
        {
            if (Session is { } session && session.LocalDeadline < LocalDeadline)
                return session.LocalDeadline;

            return LocalDeadline;
        }
    }

    /// <summary>Gets whether the entry was released or lost, its deadline has passed, or its session is over.</summary>
    public bool IsInvalid => HasEnded || IsInvalidAt(Host.Clock.Now);

    /// <summary>Gets the lock entry of the session that this entry belongs to, or null if it isn't in a session.</summary>
    public LockEntry? Session => _owner.Session;

    /// <summary>Gets the current lease, or null if the entry hasn't been given to a caller yet.</summary>
    public RedisLease? Lease => Volatile.Read(ref _lease);

    public TimeSpan Ttl => _terms.Ttl;

    /// <summary>Gets the lease settings that the entry was acquired with.</summary>
    public LeaseTerms LeaseTerms => _terms;

    /// <summary>
    /// Gets whether the entry must not pass to another lease in this process, for example because a transaction depends on its value in Redis or
    /// because the lease has a MinHold.
    /// </summary>
    public bool IsPinned => (Volatile.Read(ref _state) & Pinned) != 0;

    /// <summary>
    /// Gets or sets whether another process is probably waiting. If so, the release must run the script that hands off the lock, instead of only
    /// deleting its key.
    /// </summary>
    public bool IsContended { get; set; }

    /// <summary>
    /// Gets whether the grant was handled after its deadline. A reconnection or a forced release might have been missed in the meantime, so the entry is
    /// renewed immediately.
    /// </summary>
    public bool WasGrantedLate { get; init; }

    /// <summary>
    /// Gets whether the entry was lost before its holder released it. Disposing the provider doesn't set this flag, because Redis
    /// still has the lease.
    /// </summary>
    public bool WasLost => (Volatile.Read(ref _state) & Lost) != 0;

    /// <summary>Gets the reason for the loss. The value is meaningful only if the entry was lost.</summary>
    public LossCause Loss
    {
        get
        {
            if (LossCause.FromNumber(_lossCauseNumber) is { } recordedCause)
                return recordedCause;

            return HasReachedMaxHold ? LossCause.MaxHold : LossCause.Expired;
        }
    }

    public LeaseHost Host => _owner.Host;

    /// <summary>Gets whether the entry was released or lost.</summary>
    public bool HasEnded => (Volatile.Read(ref _state) & Ended) != 0;

    private TimeSpan LocalDeadline => TimeSpan.FromTicks(Volatile.Read(ref _deadlineTicks));

    /// <summary>Gets the TTL that the current deadline was calculated from.</summary>
    private TimeSpan EffectiveTtl
    {
        get
        {
            if (Session is not { } session)
                return Ttl;

            var usesSessionTtl = LocalDeadline - session.Ttl < _usesSessionTtlUntil;
            return usesSessionTtl ? session.Ttl : Ttl;
        }
    }

    /// <summary>Gets the time at which a loss must be signaled, so that all holders that depend on the lease are notified by the deadline.</summary>
    private TimeSpan SignalLossAt => LocalDeadline - (Lease?.LossSignalDuration ?? TimeSpan.Zero);

    /// <summary>Gets the time at which the current lease reaches its maximum hold time.</summary>
    private TimeSpan MaxHoldEndsAt
    {
        get
        {
            if (_terms.MaxHold is not { } maxHold || Lease is not { } lease)
                return TimeSpan.MaxValue;

            return lease.GrantedAt + maxHold;
        }
    }

    ref WheelLinks IScheduled.Links => ref _links;

    /// <summary>Gets whether the deadline has reached the maximum hold time, so that renewals can't extend it any further.</summary>
    private bool HasReachedMaxHold => LocalDeadline >= MaxHoldEndsAt - LeaseClock.GetMargin(Ttl);

    private bool WasEndedByShutdown => LossCause.FromNumber(_lossCauseNumber) == LossCause.Shutdown;

    /// <summary>Returns whether the entry was released or lost, its session is over, or its deadline has passed at <paramref name="now"/>.</summary>
    public bool IsInvalidAt(TimeSpan now) => HasEnded || Session is { HasEnded: true } || now >= ExpiresAt;

    /// <summary>Returns whether less than half of the TTL remains, which happens if a renewal is overdue or the maximum hold time is near.</summary>
    public bool NeedsExtensionAt(TimeSpan now) => LocalDeadline - now < EffectiveTtl / 2;

    /// <summary>Returns whether the entry is valid, and a full TTL from <paramref name="now"/> doesn't exceed the maximum hold time.</summary>
    public bool CanResetTtlAt(TimeSpan now) => !IsInvalidAt(now) && GetRenewalTtl(now) == Ttl;

    public bool HasTerms(LeaseTerms terms) => terms == _terms;

    /// <summary>Assigns the entry to a lease. The first lease starts the renewals.</summary>
    public void AssignTo(RedisLease lease)
    {
        var isFirstLease = Interlocked.Exchange(ref _lease, lease) is null;
        _hasLoggedHeldOverTtl = false;
        Host.OnGranted(lease);

        if (isFirstLease && WasGrantedLate)
        {
            RenewSoon();
        }
        else if (isFirstLease || _terms.MaxHold is not null)
        {
            // For a later lease, renewals might have stopped because the previous lease reached its maximum hold time.
            var ttlStartedAt = LocalDeadline + LeaseClock.GetMargin(EffectiveTtl) - EffectiveTtl;
            ScheduleNext(LeaseClock.GetRenewalTime(ttlStartedAt, EffectiveTtl));
        }

        if (HasEnded)
            lease.OnEntryLost();
    }

    /// <summary>
    /// Prevents the entry from passing to another lease in this process. This method is a full memory barrier, which is required because the caller
    /// then checks for a concurrent release, and a release checks for a pin.
    /// </summary>
    public void MarkPinned() => Interlocked.Or(ref _state, Pinned);

    /// <summary>Renews the entry and makes its value in Redis remain unchanged until it's released or lost. Returns false if the entry is lost.</summary>
    /// <exception cref="StoreFailure">Redis didn't respond.</exception>
    public async Task<bool> PinAsync()
    {
        var sent = Host.Clock.Now;
        var ttl = GetRenewalTtl(sent);
        var isHeld = await _owner.PinAsync(this, ttl).ConfigureAwait(false);
        if (!isHeld)
        {
            Lose(LossCause.Rejected);
            Host.Metrics.RecordRenewal(Kind, LockResults.Refused);
            return false;
        }

        OnRenewed(sent, ttl);
        Host.Metrics.RecordRenewal(Kind, LockResults.Renewed);
        return true;
    }

    /// <summary>Marks the entry as released, so that it's no longer renewed and can't be lost. Returns false if it was already released or lost.</summary>
    public bool TryMarkReleased()
    {
        Host.Wheel.Cancel(this);
        var previousState = Interlocked.Or(ref _state, Ended);
        return (previousState & Ended) == 0;
    }

    /// <summary>
    /// Records that another entry is about to replace this one in Redis. During the replacement, a rejected renewal doesn't indicate a loss.
    /// </summary>
    public void BeginReplacement() => _isBeingReplaced = true;

    /// <summary>Records that the replacement didn't succeed. If Redis might have replaced the entry anyway, the entry is lost.</summary>
    public void EndReplacement(bool mayBeReplaced)
    {
        _isBeingReplaced = false;
        if (mayBeReplaced)
            Lose(LossCause.TimedOut);
    }

    /// <summary>Retires the entry after another entry has replaced it in Redis. No release is sent.</summary>
    public void Supersede()
    {
        TryMarkReleased();
        Host.OnReplaced(this);
        _owner.OnReleased(this);
    }

    /// <summary>Marks the entry as lost because its deadline has passed or its session is over, without waiting for the timer to detect that.</summary>
    public void Expire() => Lose(cause: null);

    /// <summary>Marks the entry as lost, which is the first step of a loss. Returns false if it was already released or lost.</summary>
    /// <param name="cause">The reason for the loss, or null if the entry expired or its session is over.</param>
    public bool TryMarkLost(LossCause? cause)
    {
        if (HasEnded)
            return false;

        // If the session was lost because the provider was disposed, report the shutdown as the cause.
        if (cause is null && Session is { IsInvalid: true } session)
            cause = session.WasEndedByShutdown ? LossCause.Shutdown : LossCause.Session;
        _lossCauseNumber = cause?.Number ?? 0;
        var previousState = Interlocked.Or(ref _state, Ended);
        if ((previousState & Ended) != 0)
            return false;
        if (cause != LossCause.Shutdown)
            Interlocked.Or(ref _state, Lost);
        return true;
    }

    /// <summary>Notifies the owner of the loss. This is the last step of a loss, and it runs after the holder was notified.</summary>
    public void ReportLoss()
    {
        Host.Wheel.Cancel(this);
        _owner.OnLost(this);
    }

    /// <summary>Marks the entry as lost because Redis no longer has it.</summary>
    public void OnMissingInRedis()
    {
        Lose(LossCause.Rejected);

        // During a shutdown, the entry is already inactive but still awaits its release, which must report this loss.
        if (WasEndedByShutdown)
            Interlocked.Or(ref _state, Lost);
    }

    private TimeSpan GetEndOfSessionTtlPhase()
    {
        if (Session is not { } session)
            return TimeSpan.Zero;

        return Host.Clock.Now + session.Ttl + LeaseClock.GetMargin(session.Ttl);
    }

    private void Lose(LossCause? cause)
    {
        if (!TryMarkLost(cause))
            return;

        // This can run on the holder's thread, inside Lost or ThrowIfLost, which logging and metrics must not block or fail.
        using var critical = TimeCritical.Enter();
        _lease?.OnEntryLost();
        ReportLoss();
    }
}
