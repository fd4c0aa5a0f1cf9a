using RedisLocking.Core.Locks.Elections;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Elections;

/// <summary>The lease of a leader in Redis, with its proclaimed value.</summary>
internal class RedisLeadership : RedisLease, ILeadership, IScheduled
{
    // A leader acts for all others, so it should not learn only after a third of its TTL that somebody has deleted its key.
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromSeconds(1);

    private readonly ElectionKind _kind;
    private readonly Lock _gate = new();
    private long _revisions;
    private (long Revision, string Value) _told = (0, "");
    private WheelLinks _links;

    public RedisLeadership(ElectionKind kind, Hold hold, FencingToken token)
        : base(hold, token, pass: 0)
    {
        _kind = kind;
        LookLater();
    }

    public string Value
    {
        get
        {
            lock (_gate)
                return _told.Value;
        }
    }

    ref WheelLinks IScheduled.Links => ref _links;

    void IScheduled.OnDue() => _ = LookAsync();

    public ValueTask ProclaimAsync(string value, CancellationToken cancellationToken = default)
    {
        LeaderValue.Checked(value);
        return cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled(cancellationToken) : ProclaimOrThrowAsync(value);
    }

    /// <summary>Same, but returns false if this lease no longer leads.</summary>
    /// <exception cref="LockUnavailableException">Redis did not answer.</exception>
    public async ValueTask<bool> TryProclaimAsync(string value)
    {
        // Calls are numbered in their order. Whichever arrives last in Redis, the value of the last call stays.
        var revision = Interlocked.Increment(ref _revisions);
        try
        {
            if (!await _kind.ProclaimAsync(Hold, FencingToken, revision, value).ConfigureAwait(false))
                return false;
        }
        catch (StoreFailure failure)
        {
            throw new LockUnavailableException(Name, $"The leader of election '{Name}' could not proclaim its value, and it is unknown which value Redis has: {failure.Message}.", failure);
        }

        lock (_gate)
        {
            if (revision > _told.Revision)
                _told = (revision, value);
        }

        return true;
    }

    protected override void OnEnded(bool lost)
    {
        Hold.Host.Wheel.Cancel(this);
        base.OnEnded(lost);
    }

    // The check does not write. A renewal touches the key, and a guarded transaction that watches it would not be executed.
    private async Task LookAsync()
    {
        if (!IsHeld || Hold.HasEnded)
            return;
        try
        {
            // A renewal that is refused ends the lease.
            if (await _kind.Scripts.CheckAsync(Hold.Keys, Hold.Id).ConfigureAwait(false) < 0)
                Hold.RenewSoon();
        }
        catch (StoreFailure)
        {
            // The state is unknown. The next look or renewal will find out.
        }

        LookLater();
    }

    private void LookLater()
    {
        if (IsHeld && !Hold.HasEnded)
            Hold.Host.Wheel.Schedule(this, Hold.Host.Clock.Now + BetweenLooks);
    }

    private async ValueTask ProclaimOrThrowAsync(string value)
    {
        ThrowIfLost();
        if (await TryProclaimAsync(value).ConfigureAwait(false))
            return;

        // Redis has another lease there, or none. Check the hold now, so that it does not learn this only at its next
        // renewal.
        await ConfirmAsync().ConfigureAwait(false);
        ThrowIfLost();
        throw new LockLostException(Name, $"The leadership of election '{Name}' is lost: {LossCause.Refused.Why}. Somebody else may lead now.");
    }

    private async Task ConfirmAsync()
    {
        try
        {
            await Hold.PinAsync().ConfigureAwait(false);
        }
        catch (StoreFailure)
        {
            // The state is unknown. The next renewal will find out.
        }
    }
}
