using System.Globalization;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Replicas;

/// <summary>Represents a primary with two replicas.</summary>
internal sealed class PrimaryWithReplicas : IAsyncDisposable
{
    private readonly List<RedisServer> _servers = [];

    public RedisServer Primary => _servers[0];

    public IReadOnlyList<RedisServer> Replicas => _servers[1..];

    public static async Task<PrimaryWithReplicas> StartAsync()
    {
        var started = new PrimaryWithReplicas();
        try
        {
            await started.StartServersAsync();
            return started;
        }
        catch
        {
            await started.DisposeAsync();
            throw;
        }
    }

    /// <summary>Opens a provider that requires the specified number of acknowledgments, with a generous replica timeout by default.</summary>
    public RedisLockProvider Open(int replicaAcks, Action<RedisLockOptions>? configure = null) => Providers.Open(Primary, options =>
    {
        options.ReplicaAcks = replicaAcks;
        options.ReplicaTimeout = TimeSpan.FromSeconds(3);
        configure?.Invoke(options);
    });

    /// <summary>Returns the number of times that the primary has executed a command.</summary>
    public async Task<int> CountCallsAsync(string command)
    {
        var statistics = RedisInfo.ParseFields(await Primary.CliAsync("INFO", "commandstats"));
        if (!statistics.TryGetValue($"cmdstat_{command}", out var counts))
            return 0;

        // The value has the form "calls=12,usec=34,...".
        var callsField = counts.Split(',')[0];
        return int.Parse(callsField["calls=".Length..], CultureInfo.InvariantCulture);
    }

    /// <summary>Waits until no lock is held, waited for, or being released.</summary>
    public Task UntilNoLockIsLeftAsync() => Eventually.BecomesTrueAsync(
        async () => (await Primary.GetKeysAsync()).All(key => key is "locks:token" or "locks:acks"), "no lock is left");

    /// <summary>Waits until both replicas acknowledge a write.</summary>
    public Task UntilReplicasAcknowledgeAsync() => Eventually.BecomesTrueAsync(
        async () =>
        {
            await using var connection = await Primary.ConnectAsync();
            await connection.SendAsync("SET", "written-before-the-wait", "1");
            return (await connection.SendAsync("WAIT", "2", "1000")).Number == 2;
        },
        "both replicas follow the primary",
        TimeSpan.FromSeconds(60));

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
            await server.DisposeAsync();
    }

    private async Task StartServersAsync()
    {
        string[] common = ["--repl-diskless-sync-delay", "0", "--repl-ping-replica-period", "1"];
        var primary = await RedisServer.StartAsync(new RedisServerOptions { ExtraArguments = common });
        _servers.Add(primary);

        string[] replicaArguments = [.. common, "--replicaof", "127.0.0.1", primary.Port.ToString(CultureInfo.InvariantCulture)];
        for (var index = 0; index < 2; index++)
        {
            var replica = await RedisServer.StartAsync(new RedisServerOptions { ExtraArguments = replicaArguments });
            _servers.Add(replica);
        }

        await UntilReplicasAcknowledgeAsync();
    }
}
