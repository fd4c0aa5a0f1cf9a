namespace RedisLocking.TestWorker.Campaign;

/// <summary>Wraps an acquired lease and logs what its holder observes, with one attempt ID for each lock.</summary>
internal sealed class HeldLease
{
    private readonly EventLog _log;
    private readonly HolderWatch _watch;
    private readonly int[] _attemptIds;
    private readonly ILockLease[] _leases;

    public HeldLease(EventLog log, HolderWatch watch, IReadOnlyList<LockChoicePart> parts, int[] attemptIds, ILockLease lease)
    {
        _log = log;
        _watch = watch;
        _attemptIds = attemptIds;
        Parts = parts;
        Lease = lease;
        _leases = [.. parts.Select(part => GetLeaseOfLock(lease, part.Name))];
        foreach (var (attemptId, partLease) in attemptIds.Zip(_leases))
        {
            log.LogGranted(GrantedAt, attemptId, partLease);
            watch.Add(attemptId, partLease.Lost);
        }
    }

    public ILockLease Lease { get; }

    public IReadOnlyList<LockChoicePart> Parts { get; }

    public long GrantedAt { get; } = EventLog.Now;

    /// <summary>Gets a value indicating whether <see cref="HolderWatch"/> reports the lease as held until its <c>Lost</c> token is canceled.</summary>
    public bool IsWatched { get; private set; } = true;

    /// <summary>Gets a value indicating whether no <c>Lost</c> callback has run. The value is valid only while the lease is watched.</summary>
    public bool IsHeldAccordingToCallbacks => _attemptIds.All(_watch.IsHeld);

    /// <summary>Stops reporting the lease as held. A subsequent loss is still logged.</summary>
    public void Unwatch()
    {
        IsWatched = false;
        foreach (var attemptId in _attemptIds)
            _watch.Remove(attemptId);
    }

    /// <summary>
    /// Logs the event and returns true unless the lease is lost. The clock is read before the check, so all locks were held at the logged time.
    /// </summary>
    public bool LogIfHeld(string eventName)
    {
        var at = EventLog.Now;
        try
        {
            foreach (var lease in _leases)
                lease.ThrowIfLost();
        }
        catch (LockLostException)
        {
            return false; // The Lost callback logs the loss.
        }

        LogEvent(eventName, at);
        return true;
    }

    public void LogEvent(string eventName, long at)
    {
        foreach (var attemptId in _attemptIds)
            _log.LogEvent(eventName, at, attemptId);
    }

    public async Task WriteAsync(FencedRegister register)
    {
        foreach (var (part, lease) in Parts.Zip(_leases).Where(pair => pair.First.IsExclusive))
            await register.WriteAsync(part.Name, lease.FencingToken);
    }

    /// <summary>Logs the start of the release, which must precede disposing or releasing the lease.</summary>
    public void BeginRelease()
    {
        Unwatch();
        _ = LogIfHeld("releasing"); // A lost lease is released too.
    }

    /// <summary>Releases the lease, or waits for the release that disposal started, and logs the result.</summary>
    public async Task ReleaseAsync()
    {
        string outcome;
        try
        {
            var wasHeld = await Lease.ReleaseAsync();
            outcome = wasHeld ? "ours" : "not-ours";
        }
        catch (LockUnavailableException)
        {
            outcome = "unknown";
        }

        var at = EventLog.Now;
        foreach (var attemptId in _attemptIds)
            _log.LogReleased(at, attemptId, outcome);
    }

    // Only an AllOf lease has parts. Any other lease is returned itself.
    private static ILockLease GetLeaseOfLock(ILockLease lease, string name) => lease.Parts.FirstOrDefault(part => part.Name.ToString() == name) ?? lease;
}
