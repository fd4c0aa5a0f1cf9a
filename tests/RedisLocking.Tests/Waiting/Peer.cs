using RedisLocking.MultiLocks;
using RedisLocking.Mutexes;
using RedisLocking.Permits;
using RedisLocking.Scripting;
using RedisLocking.Sessions;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>Simulates one of multiple competing processes, with a separate provider, metrics, and network proxy.</summary>
internal sealed class Peer : IAsyncDisposable
{
    private static readonly TimeSpan Deadline = TestTimeouts.ServerCall;

    private static readonly ServerScript[] Scripts =
    [
        MutexScripts.Default.Acquire, MutexScripts.Default.Poll, MutexScripts.Default.Extend,
        MutexScripts.Default.Leave, MutexScripts.Default.Release, MutexScripts.Default.Renew,
        PermitScripts.Default.Acquire, PermitScripts.Default.Poll, PermitScripts.Default.Extend,
        PermitScripts.Default.Leave, PermitScripts.Default.Release, PermitScripts.Default.Renew,
        MutexScripts.Default.Detach, MutexScripts.Default.Force, PermitScripts.Default.Detach, PermitScripts.Default.Force,
        MutexScripts.Default.ReleaseWithMinHold, PermitScripts.Default.ReleaseWithMinHold,
        MutexScripts.Default.KeepAlive, PermitScripts.Default.KeepAlive, SessionScripts.All.KeepAlive,
        PermitScripts.Downgrade, MultiLockScripts.Acquire, SessionScripts.All.Acquire, SessionScripts.All.Poll,
    ];

    private readonly ManualTime? _time;

    private Peer(RedisLockProvider locks, Measurements measured, TcpProxy network, ManualTime? time, string providerId, string prefix)
    {
        _time = time;
        Locks = locks;
        Measured = measured;
        Network = network;
        ProviderId = providerId;
        WakeChannel = $"{prefix}:wake:{providerId}";
    }

    public RedisLockProvider Locks { get; }

    public Measurements Measured { get; }

    public TcpProxy Network { get; }

    /// <summary>Gets the random part of the lease IDs that identifies this process.</summary>
    public string ProviderId { get; }

    public string WakeChannel { get; }

    /// <summary>Opens a peer and waits for its <see cref="BackgroundProbes"/>. Common scripts are preloaded, so their calls aren't resent.</summary>
    public static async Task<Peer> OpenAsync(
        RedisServer server, string prefix = "locks", Action<RedisLockOptions>? configure = null, ManualTime? time = null, bool isMeasured = true)
    {
        await using (var connection = await server.ConnectAsync())
        {
            foreach (var script in Scripts)
                await connection.SendAsync("SCRIPT", "LOAD", script.Text);
        }

        var network = TcpProxy.Start(server.Port);
        var measured = new Measurements();
        var options = new RedisLockOptions
        {
            ConnectionString = network.Endpoint,
            KeyPrefix = prefix,
            OperationDeadline = Deadline,
            HandoffWindowOverride = HandoffWindows.OverrideForCurrentTier,
        };
        configure?.Invoke(options);
        var locks = new RedisLockProvider(options, time, meterFactory: isMeasured ? measured : null);
        var leaseId = await locks.WarmUpAsync();

        // A lease ID has the form v1/machine/process/provider/sequence.
        var providerId = leaseId.Split('/')[3];
        return new Peer(locks, measured, network, time, providerId, prefix);
    }

    /// <summary>Opens a peer for a test of lost calls or replies. Its leases outlast the test, so an expiration can't be mistaken for a cleanup.</summary>
    public static Task<Peer> OpenForLostRepliesAsync(RedisServer server, ManualTime? time = null) => OpenAsync(server, time: time, configure: options =>
    {
        options.Ttl = TimeSpan.FromHours(1);
        options.OperationDeadline = TimeSpan.FromSeconds(8);
    });

    /// <summary>Returns the number of handoffs of the specified type to waiters in this process: local, remote, or promoted.</summary>
    public double CountHandoffs(string handoffType, string kind = "mutex") =>
        Measured.Sum("redislocking.handoffs", $"redislocking.handoff={handoffType} redislocking.lock.kind={kind}");

    /// <summary>Waits until the process has recorded that it joined a queue the specified number of times.</summary>
    public Task UntilJoinedAsync(int times = 1, string kind = "mutex") => Eventually.BecomesTrueAsync(
        () => Measured.Count("redislocking.queue.length", $"redislocking.lock.kind={kind} redislocking.queue=remote") >= times,
        "the process has joined the queue");

    /// <summary>Starts waiting for a held mutex as if on a slow network, so that the next scheduled call is a poll rather than a keep-alive.</summary>
    public async Task<Task<ILockLease>> JoinSlowlyAsync(Func<ValueTask<ILockLease>> startAcquire)
    {
        // Let only the first attempt reach the server, where it finds the lock held.
        var calls = Network.ScriptCalls;
        Network.HoldReplies();
        var waiting = startAcquire().AsTask();
        await Eventually.BecomesTrueAsync(() => Network.ScriptCalls > calls, "the first attempt was sent");

        // Delay the call that joins the queue, so that its round trip takes longer than the poll interval.
        var joinHeld = Network.HoldRequestsFromNextScriptCall();
        Network.PassReplies();
        await joinHeld.WithTestTimeout();
        _time!.Advance(TimeSpan.FromMilliseconds(300));
        Network.PassRequests();
        await UntilJoinedAsync();
        return waiting;
    }

    /// <summary>Simulates an unreachable host by dropping its connections and rejecting new ones.</summary>
    public async Task DisconnectAsync()
    {
        await Network.RefuseConnectionsAsync();
        Network.DropConnections();
    }

    public async ValueTask DisposeAsync()
    {
        Network.PassReplies();
        var closing = Locks.DisposeAsync().AsTask();
        if (_time is not null)
        {
            // Disposal waits for unreleased leases until the deadline. Its later steps have timeouts of their own, which also need the clock.
            _time.Advance(Deadline);
            await _time.AdvanceSlowlyUntilAsync(closing);
        }

        await closing;
        await Network.DisposeAsync();
        Measured.Dispose();
    }
}
