using RedisLocking.FaultTests.Campaigns;
using RedisLocking.FaultTests.Histories;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.SeededBugs;

/// <summary>Runs a scripted scenario, optionally with a bug injected by a proxy, and checks its history like that of a campaign.</summary>
internal sealed class SeededRun : IAsyncDisposable
{
    public const string Key = "locks:{job}";

    private const string Name = "job";

    private readonly List<HistoryEvent> _events = [];
    private readonly Dictionary<ILockLease, (string Process, int Ask)> _asks = [];
    private readonly List<Window> _windows = [];
    private readonly TimeSpan _ttl;
    private readonly RequestRewriter? _bug;
    private int _asked;

    private SeededRun(RedisServer server, TimeSpan ttl, RequestRewriter? bug)
    {
        Server = server;
        _ttl = ttl;
        _bug = bug;
        Network = TcpProxy.Start(server.Port, bug);
    }

    /// <summary>Gets the wait time for an acquisition that is expected to succeed.</summary>
    public static TimeSpan Long { get; } = TimeSpan.FromSeconds(50);

    public RedisServer Server { get; }

    /// <summary>Gets the proxy that injects the bug.</summary>
    public TcpProxy Network { get; }

    public static async Task<SeededRun> StartAsync(TimeSpan ttl, RequestRewriter? bug = null) => new(await RedisServer.StartAsync(), ttl, bug);

    public RedisLockProvider OpenBehindNetwork() => Open(Network.Endpoint);

    public RedisLockProvider OpenDirectly() => Open(Server.Endpoint);

    /// <summary>Attempts to acquire the lock for a simulated process, and records the result.</summary>
    public async Task<ILockLease?> AskAsync(string process, RedisLockProvider locks, TimeSpan wait)
    {
        var ask = ++_asked;
        _events.Add(new Asked(Clock.Now, process, ask, Name, HeldAs.Mutex, wait));
        ILockLease? lease;
        try
        {
            lease = await OutsideOfTheFlow.RunAsync(() => locks.Mutex(Name, new LeaseOptions { Ttl = _ttl }).TryAcquireAsync(wait).AsTask()).WithPatience();
        }
        catch (LockUnavailableException)
        {
            _events.Add(new Unavailable(Clock.Now, process, ask));
            return null;
        }

        if (lease is null)
        {
            _events.Add(new Refused(Clock.Now, process, ask));
            return null;
        }

        _asks.Add(lease, (process, ask));
        _events.Add(new Granted(Clock.Now, process, ask, lease.LeaseId, lease.FencingToken.Value));
        return lease;
    }

    /// <summary>Records that the lease is held if the holder considers it valid. By default, the lease itself is checked.</summary>
    public void Look(ILockLease lease, Func<ILockLease, bool>? believes = null)
    {
        var at = Clock.Now;
        if ((believes ?? IsHeld)(lease))
            _events.Add(new Kept(at, _asks[lease].Process, _asks[lease].Ask));
    }

    /// <summary>Releases the lease and records the result.</summary>
    public async Task ReleaseAsync(ILockLease lease)
    {
        var (process, ask) = _asks[lease];
        _events.Add(new Releasing(Clock.Now, process, ask));
        var wasOurs = await lease.ReleaseAsync().WithPatience();
        _events.Add(new Released(Clock.Now, process, ask, wasOurs ? ReleaseOutcome.Ours : ReleaseOutcome.NotOurs));
    }

    /// <summary>Deletes the lock, which allows overlapping holders for one TTL.</summary>
    public async Task DeleteAsync()
    {
        var at = Clock.Now;
        await Server.CliAsync("DEL", Key);
        _events.Add(new Fault(at, Key, "DEL", Clock.Now));
        _windows.Add(new Window(at, Clock.Now + _ttl, "the key is deleted"));
    }

    /// <summary>Checks the history and returns the names of the checks that failed.</summary>
    /// <param name="isOver">Whether all leases have been released, so no keys can remain.</param>
    public async Task<IEnumerable<string>> JudgeAsync(bool isOver = false)
    {
        // Dispose the leases first, because closing a provider waits for its holders.
        foreach (var lease in _asks.Keys)
            await lease.DisposeAsync();
        if (_bug is not null)
            _bug.HasRewritten.ShouldBeTrue();
        IReadOnlyList<string> keys = isOver ? [.. (await Server.CliAsync("KEYS", "*")).Texts.Select(key => key!)] : [];
        return HistoryChecker.Check(_events, new CampaignRules { Windows = _windows, KeysAtEnd = keys })
            .Violations.Select(violation => violation.Check).Distinct();
    }

    public async ValueTask DisposeAsync()
    {
        await Network.DisposeAsync();
        await Server.DisposeAsync();
    }

    private static RedisLockProvider Open(string endpoint) =>
        new(new RedisLockOptions { ConnectionString = endpoint, OperationDeadline = Patience.ForCall });

    private static bool IsHeld(ILockLease lease)
    {
        try
        {
            lease.ThrowIfLost();
            return true;
        }
        catch (LockLostException)
        {
            return false;
        }
    }
}
