using RedisLocking.Core.Locks.Elections;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Elections;

/// <summary>Represents a leader's lease in Redis, together with its proclaimed value.</summary>
internal class RedisLeadership : RedisLease, ILeadership, IScheduled
{
    // A leader acts on behalf of all candidates, so it checks its key this often instead of detecting a deleted key only at its next renewal.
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

    /// <summary>Proclaims a value. Returns false if this lease is no longer the leader.</summary>
    /// <exception cref="LockUnavailableException">Redis didn't respond.</exception>
    public async ValueTask<bool> TryProclaimAsync(string value)
    {
        // Each call gets a higher revision, so the value of the last call wins regardless of the order in which the calls reach Redis.
        var revision = Interlocked.Increment(ref _revisions);
        try
        {
            if (!await _kind.ProclaimAsync(Hold, FencingToken, revision, value).ConfigureAwait(false))
                return false;
        }
        catch (StoreFailure failure)
        {
            var message = $"The leader of election '{Name}' could not proclaim its value, and it is unknown which value Redis has: {failure.Message}.";
            throw new LockUnavailableException(Name, message, failure);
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

    // The check is read-only. A renewal would modify the key, which would abort a guarded transaction that watches it.
    private async Task LookAsync()
    {
        if (!IsHeld || Hold.HasEnded)
            return;
        try
        {
            // If the lease is missing, the renewal is rejected, which marks the lease as lost.
            if (await _kind.Scripts.CheckAsync(Hold.Keys, Hold.Id).ConfigureAwait(false) < 0)
                Hold.RenewSoon();
        }
        catch (StoreFailure)
        {
            // The state is unknown until the next check or renewal.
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

        // Redis has a different lease or none. Check the lock entry now, so that the loss is detected before the next renewal.
        await ConfirmAsync().ConfigureAwait(false);
        ThrowIfLost();
        throw new LockLostException(
            Name, $"The leadership of election '{Name}' is lost: {LossCause.Refused.Why}. Another candidate might be the leader.");
    }

    private async Task ConfirmAsync()
    {
        try
        {
            await Hold.PinAsync().ConfigureAwait(false);
        }
        catch (StoreFailure)
        {
            // The state is unknown until the next renewal.
        }
    }
}
