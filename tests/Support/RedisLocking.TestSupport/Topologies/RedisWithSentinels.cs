using System.Diagnostics;
using System.Globalization;

namespace RedisLocking.TestSupport;

/// <summary>
/// Runs a primary, two replicas, and three Sentinels. By default, automatic failover is enabled only while a test waits for it, because the
/// Sentinels could replace a healthy primary on a busy machine.
/// </summary>
public sealed class RedisWithSentinels : IAsyncDisposable
{
    /// <summary>The service name that the Sentinels use for the primary.</summary>
    public const string ServiceName = "locking";

    private static readonly TimeSpan ShortDownAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongDownAfter = TimeSpan.FromHours(1);

    private readonly List<RedisServer> _servers = [];
    private readonly List<RedisServer> _sentinels = [];
    private readonly string? _password;
    private readonly string? _sentinelPassword;
    private int _primaryIndex;
    private TimeSpan _downAfter = LongDownAfter;

    private RedisWithSentinels(string? password, bool secureSentinels)
    {
        _password = password;
        _sentinelPassword = secureSentinels ? password : null;
    }

    /// <summary>Gets the primary as of the last awaited failover.</summary>
    public RedisServer Primary => _servers[_primaryIndex];

    /// <summary>Gets the three servers, starting with the initial primary.</summary>
    public IReadOnlyList<RedisServer> Servers => _servers;

    /// <summary>Gets the Sentinels.</summary>
    public IReadOnlyList<RedisServer> Sentinels => _sentinels;

    /// <summary>Gets a StackExchange.Redis connection string that lists the three servers, so the client finds the primary without Sentinel.</summary>
    public string ConnectionString => string.Join(',', _servers.Select(server => server.Endpoint));

    /// <summary>Gets a connection string that makes the client query the Sentinels for the primary.</summary>
    public string SentinelConnectionString
    {
        get
        {
            var endpoints = string.Join(',', _sentinels.Select(sentinel => sentinel.Endpoint));
            var passwordOption = _password is null ? "" : $",password={_password}";
            return $"{endpoints},serviceName={ServiceName}{passwordOption}";
        }
    }

    /// <summary>Starts the topology, and waits until the replicas are connected and the Sentinels have discovered all nodes.</summary>
    /// <param name="password">The password for the servers, or null.</param>
    /// <param name="secureSentinels">Whether the Sentinels also require the password.</param>
    /// <exception cref="TimeoutException">The nodes didn't discover each other in time.</exception>
    public static async Task<RedisWithSentinels> StartAsync(string? password = null, bool secureSentinels = false)
    {
        RunningTest.RequireTier(TestTier.System, "uses Sentinels");
        var topology = new RedisWithSentinels(password, secureSentinels);
        try
        {
            await topology.StartServersAsync();
            await topology.StartSentinelsAsync();
            return topology;
        }
        catch
        {
            await topology.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Kills the primary, waits until the Sentinels promote a replica, and updates <see cref="Primary"/>. Writes that weren't replicated are lost.
    /// </summary>
    public async Task FailoverAsync()
    {
        var failed = Primary;
        await failed.KillAsync();
        await WaitForFailoverAsync(failed);
    }

    /// <summary>Runs an operation on the primary while replication is interrupted, and then fails over like <see cref="FailoverAsync()"/>.</summary>
    public async Task FailoverAsync(Func<Task> unreplicated)
    {
        var replicas = _servers.Where(server => server != Primary).ToList();
        foreach (var replica in replicas)
            replica.Pause();
        await Primary.CliAsync("CLIENT", "KILL", "TYPE", "replica");
        await unreplicated();
        var failed = Primary;
        await failed.KillAsync();
        foreach (var replica in replicas)
            replica.Resume();
        await WaitForFailoverAsync(failed);
    }

    /// <summary>Requests a failover while the primary is still running, and waits for the promotion.</summary>
    public async Task SwitchOverAsync()
    {
        var previous = Primary;
        await _sentinels[0].CliAsync("SENTINEL", "FAILOVER", ServiceName);
        await WaitForPromotionAsync(previous);
    }

    /// <summary>Fails over as the manual advises: the previous primary accepts no writes until it's a replica, so none are lost.</summary>
    public async Task SwitchOverWithPausedWritesAsync()
    {
        var previous = Primary;
        await previous.CliAsync("CLIENT", "PAUSE", "600000", "WRITE");
        await SwitchOverAsync();
        await previous.CliAsync("REPLICAOF", "127.0.0.1", Format(Primary.Port));
        await previous.CliAsync("CLIENT", "UNPAUSE");
    }

    /// <summary>Restarts a killed server as a replica of the primary, and waits until it's connected.</summary>
    public async Task RestartAsReplicaAsync(RedisServer server)
    {
        await server.RestartAsync("--replicaof", "127.0.0.1", Format(Primary.Port));
        await Eventually.BecomesTrueAsync(() => server.HasRoleAsync("slave"), "a replica follows its primary", TestTimeouts.LongOperation);
    }

    /// <summary>Configures the Sentinels to consider a server down after one second without a response.</summary>
    public Task EnableFastFailoverAsync() => SetDownAfterAsync(ShortDownAfter);

    /// <summary>Sets how long a server can be unresponsive before the Sentinels consider it down.</summary>
    public async Task SetDownAfterAsync(TimeSpan downAfter)
    {
        if (downAfter == _downAfter)
            return;
        _downAfter = downAfter;
        foreach (var sentinel in _sentinels)
            await sentinel.CliAsync("SENTINEL", "SET", ServiceName, "down-after-milliseconds", Format((int)downAfter.TotalMilliseconds));
    }

    /// <summary>Disables automatic failover, and waits until exactly one server is the primary.</summary>
    public async Task SettleAsync()
    {
        await SetDownAfterAsync(LongDownAfter);
        await Eventually.BecomesTrueAsync(
            RefreshPrimaryAndCheckAgreementAsync, "the Sentinels agree on a primary, and the other servers follow", TestTimeouts.LongOperation);
    }

    /// <summary>Waits until the Sentinels report a different primary and that server has the primary role.</summary>
    public async Task WaitForPromotionAsync(RedisServer previous)
    {
        RedisServer? promoted = null;
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                promoted = await GetReportedPrimaryAsync();
                if (promoted is null || promoted == previous)
                    return false;
                return await promoted.HasRoleAsync("master");
            },
            "Sentinels promoted a replica",
            TestTimeouts.LongOperation);
        _primaryIndex = _servers.IndexOf(promoted!);
    }

    /// <summary>Polls the replicas until one reports that it's a primary. Returns that server and the timestamp from just before the poll.</summary>
    public async Task<(RedisServer Promoted, long At)> ObservePromotionAsync()
    {
        using var stopPolling = new CancellationTokenSource();
        var watching = _servers.Where(server => server != Primary).Select(server => PollUntilPromotedAsync(server, stopPolling.Token)).ToList();
        var completed = await Task.WhenAny(watching).WaitAsync(TestTimeouts.LongOperation);
        var first = await completed;
        await stopPolling.CancelAsync();
        return first;
    }

    /// <summary>Stops all servers and Sentinels.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var server in _sentinels.Concat(_servers))
            await server.DisposeAsync();
    }

    private async Task WaitForFailoverAsync(RedisServer failed)
    {
        var previousDownAfter = _downAfter;
        await SetDownAfterAsync(ShortDownAfter);
        await WaitForPromotionAsync(failed);
        await SetDownAfterAsync(previousDownAfter);
    }

    private async Task StartServersAsync()
    {
        // Start replica synchronization immediately instead of waiting for more replicas to connect.
        string[] common = ["--repl-diskless-sync-delay", "0", "--repl-ping-replica-period", "1"];
        if (_password is not null)
            common = [.. common, "--masterauth", _password];
        _servers.Add(await RedisServer.StartAsync(new RedisServerOptions { Password = _password, ExtraArguments = common }));
        var primary = Format(Primary.Port);
        var replicaOptions = new RedisServerOptions { Password = _password, ExtraArguments = [.. common, "--replicaof", "127.0.0.1", primary] };
        for (var replica = 0; replica < 2; replica++)
            _servers.Add(await RedisServer.StartAsync(replicaOptions));
        foreach (var replica in _servers.Skip(1))
            await Eventually.BecomesTrueAsync(() => replica.HasRoleAsync("slave"), "a replica follows its primary", TestTimeouts.LongOperation);
    }

    private async Task StartSentinelsAsync()
    {
        var options = new RedisServerOptions
        {
            Password = _sentinelPassword,
            SentinelConfiguration =
            [
                $"sentinel monitor {ServiceName} 127.0.0.1 {Format(Primary.Port)} 2",
                $"sentinel down-after-milliseconds {ServiceName} {Format((int)LongDownAfter.TotalMilliseconds)}",
                $"sentinel failover-timeout {ServiceName} 3000",
                .. _password is null ? Array.Empty<string>() : [$"sentinel auth-pass {ServiceName} {_password}"],
                .. _sentinelPassword is null ? Array.Empty<string>() : [$"requirepass {_sentinelPassword}"],
            ],
        };
        for (var sentinel = 0; sentinel < 3; sentinel++)
            _sentinels.Add(await RedisServer.StartAsync(options));
        foreach (var sentinel in _sentinels)
        {
            await Eventually.BecomesTrueAsync(
                () => HasDiscoveredAllAsync(sentinel), "a Sentinel knows the others and the replicas", TestTimeouts.LongOperation);
        }
    }

    // A Sentinel closes a server's client connections when it promotes the server, so reconnect after a failure.
    private static async Task<(RedisServer, long)> PollUntilPromotedAsync(RedisServer replica, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                await using var connection = await replica.ConnectAsync();
                while (true)
                {
                    var polledAt = Stopwatch.GetTimestamp();
                    var role = await connection.SendAsync("ROLE");
                    if (role.Items[0].Text == "master")
                        return (replica, polledAt);
                    await Task.Delay(1, cancellationToken);
                }
            }
            catch (IOException)
            {
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
    }

    private static async Task<bool> HasDiscoveredAllAsync(RedisServer sentinel)
    {
        var primaryState = RedisInfo.ParsePairs(await sentinel.CliAsync("SENTINEL", "MASTER", ServiceName));
        return primaryState["num-slaves"] == "2" && primaryState["num-other-sentinels"] == "2" && primaryState["flags"] == "master";
    }

    // Sets Primary to the server that the first Sentinel reports. Returns true if all Sentinels and servers agree with it.
    private async Task<bool> RefreshPrimaryAndCheckAgreementAsync()
    {
        var reported = await GetReportedPrimaryAsync();
        _primaryIndex = _servers.IndexOf(reported!);
        foreach (var sentinel in _sentinels)
        {
            var primaryState = RedisInfo.ParsePairs(await sentinel.CliAsync("SENTINEL", "MASTER", ServiceName));
            if (primaryState["flags"] != "master" || primaryState["port"] != Format(Primary.Port))
                return false;
        }

        foreach (var server in _servers)
        {
            if (!await server.HasRoleAsync(server == Primary ? "master" : "slave"))
                return false;
        }

        return true;
    }

    private async Task<RedisServer?> GetReportedPrimaryAsync()
    {
        var address = await _sentinels[0].CliAsync("SENTINEL", "get-master-addr-by-name", ServiceName);
        return _servers.Find(server => Format(server.Port) == address.Items[1].Text);
    }

    private static string Format(int number) => number.ToString(CultureInfo.InvariantCulture);
}
