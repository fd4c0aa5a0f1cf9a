namespace RedisLocking.TestWorker.Campaign;

/// <summary>Wraps an acquired lease and logs what its holder observes, with one attempt ID for each lock.</summary>
internal sealed class HeldLease
{
    private readonly EventLog _log;
    private readonly HolderWatch _watch;
    private readonly int[] _asks;
    private readonly ILockLease[] _leases;

    public HeldLease(EventLog log, HolderWatch watch, IReadOnlyList<Part> parts, int[] asks, ILockLease lease)
    {
        _log = log;
        _watch = watch;
        _asks = asks;
        Parts = parts;
        Lease = lease;
        _leases = [.. parts.Select(part => lease.Parts.FirstOrDefault(one => one.Name.ToString() == part.Name) ?? lease)];
        foreach (var (ask, one) in asks.Zip(_leases))
        {
            log.Granted(GrantedAt, ask, one);
            watch.Add(ask, one.Lost);
        }
    }

    public ILockLease Lease { get; }

    public IReadOnlyList<Part> Parts { get; }

    public long GrantedAt { get; } = EventLog.Now;

    /// <summary>Gets a value indicating whether <see cref="HolderWatch"/> reports the lease as held until its <c>Lost</c> token is canceled.</summary>
    public bool IsWatched { get; private set; } = true;

    /// <summary>Gets a value indicating whether no <c>Lost</c> callback has run. The value is valid only while the lease is watched.</summary>
    public bool IsHeldByItsTokens => _asks.All(_watch.IsHeld);

    /// <summary>Stops reporting the lease as held. A subsequent loss is still logged.</summary>
    public void Unwatch()
    {
        IsWatched = false;
        foreach (var ask in _asks)
            _watch.Remove(ask);
    }

    /// <summary>
    /// Logs the event and returns true unless the lease is lost. The clock is read before the check, so all locks were held at the logged time.
    /// </summary>
    public bool Looks(string word)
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

        Say(word, at);
        return true;
    }

    public void Say(string word, long at)
    {
        foreach (var ask in _asks)
            _log.Say(word, at, ask);
    }

    public async Task WriteAsync(FencedRegister register)
    {
        foreach (var (part, lease) in Parts.Zip(_leases).Where(pair => pair.First.IsAlone))
            await register.WriteAsync(part.Name, lease.FencingToken);
    }

    /// <summary>Logs the start of the release. Call this method before the lease is disposed or released.</summary>
    public void BeginRelease()
    {
        Unwatch();
        _ = Looks("releasing");
    }

    /// <summary>Releases the lease, or waits for the release that disposal started, and logs the result.</summary>
    public async Task ReleaseAsync()
    {
        string outcome;
        try
        {
            outcome = await Lease.ReleaseAsync() ? "ours" : "not-ours";
        }
        catch (LockUnavailableException)
        {
            outcome = "unknown";
        }

        var at = EventLog.Now;
        foreach (var ask in _asks)
            _log.Released(at, ask, outcome);
    }
}
