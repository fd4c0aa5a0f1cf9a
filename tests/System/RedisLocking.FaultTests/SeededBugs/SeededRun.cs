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
    private readonly Dictionary<ILockLease, (string Process, int AttemptId)> _attempts = [];
    private readonly List<FaultWindow> _windows = [];
    private readonly TimeSpan _ttl;
    private readonly RequestRewriter? _bug;
    private int _lastAttemptId;

    private SeededRun(RedisServer server, TimeSpan ttl, RequestRewriter? bug)
    {
        Server = server;
        _ttl = ttl;
        _bug = bug;
        Network = TcpProxy.Start(server.Port, bug);
        SecondNetwork = TcpProxy.Start(server.Port, bug);
    }

    /// <summary>Gets the wait time for an acquisition that is expected to succeed.</summary>
    public static TimeSpan LongWait { get; } = TimeSpan.FromSeconds(50);

    public RedisServer Server { get; }

    /// <summary>Gets the proxy that injects the bug.</summary>
    public TcpProxy Network { get; }

    /// <summary>Gets a second proxy that injects the same bug, so that a test can hold the traffic of two providers independently.</summary>
    public TcpProxy SecondNetwork { get; }

    public static async Task<SeededRun> StartAsync(TimeSpan ttl, RequestRewriter? bug = null) => new(await RedisServer.StartAsync(), ttl, bug);

    public RedisLockProvider OpenThroughProxy() => Open(Network.Endpoint);

    public RedisLockProvider OpenThroughSecondProxy() => Open(SecondNetwork.Endpoint);

    public RedisLockProvider OpenDirectly() => Open(Server.Endpoint);

    /// <summary>Attempts to acquire the lock for a simulated process, and records the result.</summary>
    public async Task<ILockLease?> TryAcquireAsync(string process, RedisLockProvider locks, TimeSpan wait)
    {
        var attemptId = ++_lastAttemptId;
        _events.Add(new Requested(Clock.Now, process, attemptId, Name, HeldAs.Mutex, wait));
        ILockLease? lease;
        try
        {
            lease = await SeparateAsyncFlow.RunAsync(() => locks.Mutex(Name, new LeaseOptions { Ttl = _ttl }).TryAcquireAsync(wait).AsTask()).WithTestTimeout();
        }
        catch (LockUnavailableException)
        {
            _events.Add(new Unavailable(Clock.Now, process, attemptId));
            return null;
        }

        if (lease is null)
        {
            _events.Add(new Rejected(Clock.Now, process, attemptId));
            return null;
        }

        _attempts.Add(lease, (process, attemptId));
        _events.Add(new Granted(Clock.Now, process, attemptId, lease.LeaseId, lease.FencingToken.Value));
        return lease;
    }

    /// <summary>Records that the lease is held if the holder considers it valid. By default, the lease itself is checked.</summary>
    public void RecordIfStillHeld(ILockLease lease, Func<ILockLease, bool>? isHeld = null)
    {
        var at = Clock.Now;
        isHeld ??= IsHeld;
        if (isHeld(lease))
            _events.Add(new StillHeld(at, _attempts[lease].Process, _attempts[lease].AttemptId));
    }

    /// <summary>Releases the lease and records the result.</summary>
    public async Task ReleaseAsync(ILockLease lease)
    {
        var (process, attemptId) = _attempts[lease];
        _events.Add(new Releasing(Clock.Now, process, attemptId));
        var wasOurs = await lease.ReleaseAsync().WithTestTimeout();
        _events.Add(new Released(Clock.Now, process, attemptId, wasOurs ? ReleaseOutcome.Ours : ReleaseOutcome.NotOurs));
    }

    /// <summary>Deletes the lock, which allows overlapping holders for one TTL.</summary>
    public async Task DeleteAsync()
    {
        var at = Clock.Now;
        await Server.CliAsync("DEL", Key);
        _events.Add(new Fault(at, Key, "DEL", Clock.Now));
        _windows.Add(new FaultWindow(at, Clock.Now + _ttl, "the key is deleted"));
    }

    /// <summary>Checks the history and returns the names of the checks that failed.</summary>
    /// <param name="expectNoKeys">Whether all leases have been released, so no keys can remain.</param>
    public async Task<IEnumerable<string>> CheckHistoryAsync(bool expectNoKeys = false)
    {
        // Dispose the leases first, because closing a provider waits for its holders.
        foreach (var lease in _attempts.Keys)
            await lease.DisposeAsync();
        if (_bug is not null)
            _bug.HasRewritten.ShouldBeTrue("The bug was not injected, because no request contained the text to replace.");

        IReadOnlyList<string> keys = [];
        if (expectNoKeys)
        {
            var reply = await Server.CliAsync("KEYS", "*");
            keys = [.. reply.Texts.Select(key => key!)];
        }

        var verdict = HistoryChecker.Check(_events, new CampaignRules { Windows = _windows, KeysAtEnd = keys });
        return verdict.Violations.Select(violation => violation.Check).Distinct();
    }

    public async ValueTask DisposeAsync()
    {
        await Network.DisposeAsync();
        await SecondNetwork.DisposeAsync();
        await Server.DisposeAsync();
    }

    private static RedisLockProvider Open(string endpoint) =>
        new(new RedisLockOptions { ConnectionString = endpoint, OperationDeadline = TestTimeouts.ServerCall });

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
