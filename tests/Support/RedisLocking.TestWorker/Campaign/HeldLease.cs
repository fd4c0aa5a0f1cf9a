namespace RedisLocking.TestWorker.Campaign;

/// <summary>A granted lease. It logs what its holder sees, with one ask for each of its locks.</summary>
internal sealed class HeldLease
{
    private readonly EventLog _log;
    private readonly HolderWatch _watch;
    private readonly int[] _asks;
    private readonly ILockLease[] _leases;

    public HeldLease(EventLog log, HolderWatch watch, IReadOnlyList<Part> parts, int[] asks, ILockLease lease)
    {
        (_log, _watch, _asks, Parts, Lease) = (log, watch, asks, parts, lease);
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

    /// <summary>Whether the <see cref="HolderWatch"/> reports it as held until its token fires.</summary>
    public bool IsWatched { get; private set; } = true;

    /// <summary>Whether no callback of its tokens has run. Only known while it is watched.</summary>
    public bool IsHeldByItsTokens => _asks.All(_watch.IsHeld);

    /// <summary>A loss is still logged afterwards.</summary>
    public void Unwatch()
    {
        IsWatched = false;
        foreach (var ask in _asks)
            _watch.Remove(ask);
    }

    /// <summary>Logs the word unless the lease is lost. The clock is read before the look, so that all locks were held then.</summary>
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
            return false; // Its Lost says so in the log.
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

    /// <summary>Call it before the lease is disposed or released.</summary>
    public void BeginRelease()
    {
        Unwatch();
        _ = Looks("releasing");
    }

    /// <summary>Releases the lease, or waits for the release that its disposal has begun, and logs the answer.</summary>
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
