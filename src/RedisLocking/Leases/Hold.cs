using RedisLocking.Core.Locks;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Leases;

/// <summary>
/// The entry of a lease id in Redis, which this process renews. Within the process, a hold may pass from one lease to the next. It is valid until
/// its local deadline: the time at which the last request that set its TTL was sent, plus the TTL, less a margin. Each acknowledged renewal moves
/// the deadline. A failed renewal is repeated until the deadline. A refused renewal ends the hold.
/// </summary>
/// <remarks>
/// A hold is live, pinned or not, until it is over. It ends once: by a release, or by a loss (deadline passed, renewal refused, longest hold
/// reached, provider closed). The wheel calls <see cref="OnDue"/> when a renewal is due, and at the deadline while a renewal is unanswered. The
/// hold itself is the call that renews it, so a held lease needs no timer and no task.
/// <para>
/// The hold of a session has a very long TTL, and rests on the renewals of the session. But a promoted replica may have the session and lack the
/// hold. So the hold is <em>young</em> at first, and is renewed as if it had the TTL of the session. That ends with a renewal that was sent a
/// whole such TTL after the grant. A server on which the session still lasts has then got one of its later renewals, and so the grant before it.
/// </para>
/// </remarks>
internal sealed class Hold : BatchedCall, IScheduled
{
    private const int Over = 1, Pinned = 2, Lost = 4, Renewing = 8, DueMeanwhile = 16;

    private static readonly TimeSpan LeastTtl = TimeSpan.FromMilliseconds(1);

    private readonly IHoldOwner _owner;
    private readonly LeaseTerms _terms;
    private readonly TimeSpan _youngUntil;
    private long _deadline;
    private TimeSpan _renewalTtl;
    private int _state;
    private volatile bool _isBeingReplaced;
    private bool _overTtlLogged;
    private byte _loss;
    private RedisLease? _lease;
    private WheelLinks _links;

    /// <summary>Creates a hold that is valid until <paramref name="deadline"/>.</summary>
    public Hold(IHoldOwner owner, string id, LeaseTerms terms, TimeSpan deadline)
    {
        _owner = owner;
        _terms = terms;
        _deadline = deadline.Ticks;
        _youngUntil = Session is { } session ? Host.Clock.Now + session.Ttl + LeaseClock.Margin(session.Ttl) : TimeSpan.Zero;
        _state = terms.MinHold is null ? 0 : Pinned;
        Id = id;
    }

    public IHoldOwner Owner => _owner;

    public string Kind => _owner.Kind;

    /// <summary>The lease id in Redis.</summary>
    public override string Id { get; }

    public override BatchedTerms Terms => new(LeaseClock.Milliseconds(_renewalTtl), Tokens: 0);

    public override LockKeys Keys => _owner.Keys;

    /// <summary>The reserved fencing tokens that are left. Guarded by the owner.</summary>
    public HoldTokens Tokens;

    /// <summary>When the hold ends, unless it and its session are renewed before.</summary>
    public TimeSpan Until => Session is { } session && session.OwnUntil < OwnUntil ? session.OwnUntil : OwnUntil;

    /// <summary>Whether the hold has ended or its deadline has passed.</summary>
    public bool IsOver => HasEnded || IsOverAt(Host.Clock.Now);

    /// <summary>The hold of its session. Null without a session.</summary>
    public Hold? Session => _owner.Session;

    /// <summary>The current lease. Null before the first.</summary>
    public RedisLease? Lease => Volatile.Read(ref _lease);

    public TimeSpan Ttl => _terms.Ttl;

    /// <summary>The lease settings.</summary>
    public LeaseTerms For => _terms;

    /// <summary>Whether transactions depend on the value in Redis, or the lease has a MinHold. The hold then does not pass to another lease in this process.</summary>
    public bool IsPinned => (Volatile.Read(ref _state) & Pinned) != 0;

    /// <summary>Whether another process probably waits, so that the release needs the script.</summary>
    public bool IsContended { get; set; }

    /// <summary>Whether the hold ended before its holder released it. False if the provider was closed, because Redis then still has the lease.</summary>
    public bool WasLost => (Volatile.Read(ref _state) & Lost) != 0;

    /// <summary>Why the hold was lost, if it was not released.</summary>
    public LossCause Loss => LossCause.Of(_loss) ?? (IsAtLongestHold ? LossCause.MaxHold : LossCause.Expired);

    public LeaseHost Host => _owner.Host;

    /// <summary>Whether the hold was released or lost.</summary>
    public bool HasEnded => (Volatile.Read(ref _state) & Over) != 0;

    /// <summary>Whether a renewal is unanswered, or its answer is being handled. Tests wait for its end.</summary>
    public bool IsRenewing => (Volatile.Read(ref _state) & Renewing) != 0;

    private TimeSpan OwnUntil => TimeSpan.FromTicks(Volatile.Read(ref _deadline));

    /// <summary>The TTL from which the current deadline was counted.</summary>
    private TimeSpan Term => Session is { } session && OwnUntil - session.Ttl < _youngUntil ? session.Ttl : Ttl;

    private TimeSpan GiveUpAt => OwnUntil - (Lease?.TimeToSignal ?? TimeSpan.Zero);

    /// <summary>When the longest hold of the current lease ends.</summary>
    private TimeSpan HoldUntil => _terms.MaxHold is { } longest && Volatile.Read(ref _lease) is { } lease ? lease.GrantedAt + longest : TimeSpan.MaxValue;

    ref WheelLinks IScheduled.Links => ref _links;

    /// <summary>Whether renewals cannot move the deadline any more, because the longest hold ends there.</summary>
    private bool IsAtLongestHold => OwnUntil >= HoldUntil - LeaseClock.Margin(Ttl);

    /// <inheritdoc cref="IsOver"/>
    public bool IsOverAt(TimeSpan now) => HasEnded || Session is { HasEnded: true } || now >= Until;

    /// <summary>Whether less than half of the TTL is left, because a renewal is overdue or the longest hold is near.</summary>
    public bool IsShortAt(TimeSpan now) => OwnUntil - now < Term / 2;

    public bool HasTermsOf(LeaseTerms terms) => terms == _terms;

    /// <summary>Passes the hold to a lease. The first lease starts the renewals.</summary>
    public void GiveTo(RedisLease lease)
    {
        var first = Interlocked.Exchange(ref _lease, lease) is null;
        _overTtlLogged = false;
        Host.Granted(lease);

        // Renewals may have ended for the longest hold of the previous lease.
        if (first || _terms.MaxHold is not null)
            ScheduleNext(LeaseClock.RenewalDue(OwnUntil + LeaseClock.Margin(Term) - Term, Term));
        if (HasEnded)
            lease.LoseWithHold();
    }

    /// <summary>Called after Redis has set the full TTL again, in a call that was sent at <paramref name="sent"/>.</summary>
    public void Extended(TimeSpan sent) => Raise(LeaseClock.Deadline(sent, TermOf(sent, Ttl)));

    /// <summary>Stops the hand-off inside the process. This is a full memory barrier: pinning then checks for a release, and a release checks for a pin.</summary>
    public void MarkPinned() => Interlocked.Or(ref _state, Pinned);

    /// <summary>Renews the hold, and keeps its value in Redis unchanged until it ends. Returns false if the hold is lost.</summary>
    /// <exception cref="StoreFailure">Redis did not answer.</exception>
    public async Task<bool> PinAsync()
    {
        var sent = Host.Clock.Now;
        var ttl = TtlAt(sent);
        if (!await _owner.PinAsync(this, ttl).ConfigureAwait(false))
        {
            Lose(LossCause.Refused);
            Host.Metrics.Renewed(Kind, LockResults.Refused);
            return false;
        }

        OnRenewed(sent, ttl);
        Host.Metrics.Renewed(Kind, LockResults.Renewed);
        return true;
    }

    /// <summary>Ends the hold for its release. From now on, it is not renewed and cannot be lost. Returns false if it had already ended.</summary>
    public bool End()
    {
        Host.Wheel.Cancel(this);
        return (Interlocked.Or(ref _state, Over) & Over) == 0;
    }

    /// <summary>Called before another hold replaces this one in Redis. From now on, a refused renewal does not mean that the hold is lost.</summary>
    public void BeginReplacement() => _isBeingReplaced = true;

    /// <summary>Called if no other hold has replaced this one. If it is unknown, the hold is lost.</summary>
    public void EndReplacement(bool mayBeReplaced)
    {
        _isBeingReplaced = false;
        if (mayBeReplaced)
            Lose(LossCause.Unanswered);
    }

    /// <summary>Ends the hold after another one has replaced it in Redis. There is nothing to release.</summary>
    public void Supersede()
    {
        End();
        Host.Replaced(this);
        _owner.OnReleased(this);
    }

    /// <summary>Ends the hold because its deadline has passed or its session has ended, before the timer notices it.</summary>
    public void Expire() => Lose(cause: null);

    /// <summary>The first step of a loss. Returns false if the hold had already ended.</summary>
    /// <param name="cause">Why it is lost. Null if its time or its session is over.</param>
    public bool TryMarkLost(LossCause? cause)
    {
        if (HasEnded)
            return false;

        // If the session ended with its provider, the provider is the cause.
        if (cause is null && Session is { IsOver: true } session)
            cause = LossCause.Of(session._loss) == LossCause.Shutdown ? LossCause.Shutdown : LossCause.Session;
        _loss = cause?.Number ?? 0;
        if ((Interlocked.Or(ref _state, Over) & Over) != 0)
            return false;
        if (cause != LossCause.Shutdown)
            Interlocked.Or(ref _state, Lost);
        return true;
    }

    /// <summary>The last step of a loss, after the holder was told.</summary>
    public void ReportLoss()
    {
        Host.Wheel.Cancel(this);
        _owner.OnLost(this);
    }

    /// <summary>Ends the hold because Redis no longer has it.</summary>
    public void Refuse()
    {
        Lose(LossCause.Refused);

        // During a shutdown, the hold is already over but still awaits its release, which must report this loss.
        if (LossCause.Of(_loss) == LossCause.Shutdown)
            Interlocked.Or(ref _state, Lost);
    }

    /// <summary>Renews the hold now, to find out whether Redis still has it.</summary>
    public void RenewSoon() => ScheduleNext(Host.Clock.Now);

    public void OnDue()
    {
        var now = Host.Clock.Now;
        if (HasEnded)
            return;
        if (now >= Until || now >= GiveUpAt)
        {
            Expire();
            return;
        }

        LogOverTtlOnce(now);
        ScheduleNext(OwnUntil);
        if (IsAtLongestHold || !TryBeginRenewal())
            return;

        _renewalTtl = TtlAt(now);
        _owner.Renewals.Send(this);
    }

    public override void OnReply(long reply)
    {
        if (HasEnded)
            return;
        if (reply == 1)
        {
            Host.Metrics.Renewed(Kind, LockResults.Renewed);
            OnRenewed(_owner.Renewals.SentAt(this), _renewalTtl);
        }
        else if (_isBeingReplaced)
        {
            ScheduleNext(Host.Clock.Now + LeaseClock.RetryAfter(Ttl));
        }
        else
        {
            Host.Metrics.Renewed(Kind, LockResults.Refused);
            Lose(LossCause.Refused);
            return;
        }

        EndRenewal();
    }

    public override void OnFailure(StoreFailure failure)
    {
        Host.Metrics.Renewed(Kind, LockResults.Unavailable);
        if (HasEnded)
            return;

        var now = Host.Clock.Now;

        // A session may have a hundred thousand leases. Only its own renewal is logged.
        if (Session is null && _lease is { } lease)
            Host.RenewalFailed(lease, Until - now, failure);
        ScheduleNext(now + LeaseClock.RetryAfter((Session ?? this).Ttl));
        EndRenewal();
    }

    private void OnRenewed(TimeSpan sent, TimeSpan ttl)
    {
        var term = TermOf(sent, ttl);
        Raise(LeaseClock.Deadline(sent, term));
        ScheduleNext(LeaseClock.RenewalDue(sent, term));
    }

    /// <summary>For how long a call that has set this TTL vouches for the hold.</summary>
    private TimeSpan TermOf(TimeSpan sent, TimeSpan ttl) => sent < _youngUntil && Session!.Ttl < ttl ? Session.Ttl : ttl;

    /// <summary>Returns false if a renewal is unanswered. Another one then follows it at once, because the first may have gone to a former primary.</summary>
    private bool TryBeginRenewal()
    {
        while (true)
        {
            var state = Volatile.Read(ref _state);
            var isFirst = (state & Renewing) == 0;
            if (Interlocked.CompareExchange(ref _state, state | (isFirst ? Renewing : DueMeanwhile), state) == state)
                return isFirst;
        }
    }

    // This must be the last step of an answer. After it, the wheel's thread may send the next renewal, which overwrites the time of this one.
    private void EndRenewal()
    {
        if ((Interlocked.And(ref _state, ~(Renewing | DueMeanwhile)) & DueMeanwhile) != 0)
            RenewSoon();
    }

    private void Lose(LossCause? cause)
    {
        if (!TryMarkLost(cause))
            return;

        // This may be the holder's thread, which must get its answer from Lost or ThrowIfLost.
        using var critical = TimeCritical.Enter();
        _lease?.LoseWithHold();
        ReportLoss();
    }

    // Limited by the longest hold, but never 0, which Redis would treat as a deletion.
    private TimeSpan TtlAt(TimeSpan now)
    {
        var left = HoldUntil - now;
        return left >= Ttl ? Ttl : left > LeastTtl ? left : LeastTtl;
    }

    // Two calls that extend the hold may be unanswered. The later deadline is the right one.
    private void Raise(TimeSpan deadline)
    {
        long known;
        do
            known = Volatile.Read(ref _deadline);
        while (deadline.Ticks > known && Interlocked.CompareExchange(ref _deadline, deadline.Ticks, known) != known);
    }

    private void ScheduleNext(TimeSpan due)
    {
        var latest = GiveUpAt;
        if (!Host.Wheel.Schedule(this, due < latest ? due : latest) || Host.IsClosing)
            Lose(LossCause.Shutdown);
        else if (Session is { HasEnded: true })
            Expire();

        // The hold may have ended on another thread just before it was scheduled again.
        if (HasEnded)
            Host.Wheel.Cancel(this);
    }

    private void LogOverTtlOnce(TimeSpan now)
    {
        if (_overTtlLogged || Session is not null || _lease is not { } lease || now - lease.GrantedAt < Ttl)
            return;
        _overTtlLogged = true;
        Host.HeldOverTtl(lease, Ttl);
    }
}
