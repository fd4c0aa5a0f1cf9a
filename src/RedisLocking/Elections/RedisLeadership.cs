using RedisLocking.Core.Locks.Elections;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Elections;

/// <summary>Represents a leader's lease in Redis, together with the value that it has <em>proclaimed</em> (published) for observers.</summary>
internal class RedisLeadership : RedisLease, ILeadership, IScheduled
{
    // How often the leader checks that its key still exists in Redis. A leader acts on behalf of all candidates, so it shouldn't take until the next
    // renewal to detect that the key was deleted.
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly ElectionKind _kind;
    private readonly Lock _gate = new();
    private long _lastRevision;
    private (long Revision, string Value) _proclaimed = (0, "");
    private WheelLinks _links;

    public RedisLeadership(ElectionKind kind, LockEntry entry, FencingToken token)
        : base(entry, token, leaseIndex: 0)
    {
        _kind = kind;
        ScheduleCheck();
    }

    public string Value
    {
        get
        {
            lock (_gate)
                return _proclaimed.Value;
        }
    }

    ref WheelLinks IScheduled.Links => ref _links;

    void IScheduled.OnDue() => _ = CheckAsync();

    public ValueTask ProclaimAsync(string value, CancellationToken cancellationToken = default)
    {
        LeaderValue.Validate(value);
        return cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled(cancellationToken) : ProclaimOrThrowAsync(value);
    }

    /// <summary>Proclaims a value. Returns false if this lease is no longer the leader.</summary>
    /// <exception cref="LockUnavailableException">Redis didn't respond.</exception>
    public async ValueTask<bool> TryProclaimAsync(string value)
    {
        // Each call gets a higher revision, so the value of the last call wins regardless of the order in which the calls reach Redis.
        var revision = Interlocked.Increment(ref _lastRevision);
        try
        {
            var isProclaimed = await _kind.ProclaimAsync(Entry, FencingToken, revision, value).ConfigureAwait(false);
            if (!isProclaimed)
                return false;
        }
        catch (StoreFailure failure)
        {
            var message = $"The leader of election '{Name}' could not proclaim its value, and it is unknown which value Redis has: {failure.Message}.";
            throw new LockUnavailableException(Name, message, failure);
        }

        lock (_gate)
        {
            if (revision > _proclaimed.Revision)
                _proclaimed = (revision, value);
        }

        return true;
    }

    protected override void OnEnded(bool lost)
    {
        Entry.Host.Wheel.Cancel(this);
        base.OnEnded(lost);
    }

    // The check is read-only. A renewal would modify the key, which would abort a guarded transaction that watches it.
    private async Task CheckAsync()
    {
        if (!IsHeld || Entry.HasEnded)
            return;
        try
        {
            // If Redis no longer has the lease, request a renewal. Its rejection marks the lease as lost.
            var remainingMilliseconds = await _kind.ScriptStore.CheckAsync(Entry.Keys, Entry.Id).ConfigureAwait(false);
            if (remainingMilliseconds < 0)
                Entry.RenewSoon();
        }
        catch (StoreFailure)
        {
            // The state is unknown until the next check or renewal.
        }

        ScheduleCheck();
    }

    private void ScheduleCheck()
    {
        if (IsHeld && !Entry.HasEnded)
            Entry.Host.Wheel.Schedule(this, Entry.Host.Clock.Now + CheckInterval);
    }

    private async ValueTask ProclaimOrThrowAsync(string value)
    {
        ThrowIfLost();
        var isProclaimed = await TryProclaimAsync(value).ConfigureAwait(false);
        if (isProclaimed)
            return;

        // Redis has a different lease or none. Check the lock entry now, so that the loss is detected before the next renewal.
        await ConfirmAsync().ConfigureAwait(false);
        ThrowIfLost();
        throw new LockLostException(
            Name, $"The leadership of election '{Name}' is lost: {LossCause.Rejected.Description}. Another candidate might be the leader.");
    }

    /// <summary>Renews the lock entry and waits for the reply, which marks the lease as lost if Redis no longer has it.</summary>
    private async Task ConfirmAsync()
    {
        try
        {
            await Entry.PinAsync().ConfigureAwait(false);
        }
        catch (StoreFailure)
        {
            // The state is unknown until the next renewal.
        }
    }
}
