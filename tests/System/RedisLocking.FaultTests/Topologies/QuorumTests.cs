using System.Collections.Concurrent;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Topologies;

/// <summary>Tests a quorum of five independent servers, any two of which can be down.</summary>
public sealed class QuorumTests(ITestOutputHelper output)
{
    private const int Acquisitions = 10_000;
    private const int Processes = 4;

    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(50);
    private static readonly string[] Names = ["a", "b", "c"];

    [Fact]
    [Tier.Campaign]
    public async Task Tokens_increase_over_10000_acquisitions_while_any_two_servers_are_down_or_restart_empty()
    {
        var servers = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => RedisServer.StartAsync()));
        var providers = Enumerable.Range(0, Processes).Select(_ => Open(servers)).ToArray();
        try
        {
            await providers[0].InitializeAsync();
            var lastTokens = new ConcurrentDictionary<string, FencingToken>();
            var grantCount = 0;
            using var done = new CancellationTokenSource();
            var faultInjection = InjectFaultsAsync(servers, done.Token);

            await Task.WhenAll(providers.SelectMany(locks => Names.Select(name => Task.Run(() => AcquireRepeatedlyAsync(locks, name)))))
                .WaitAsync(TimeSpan.FromMinutes(10));

            await done.CancelAsync();
            var faultCount = await faultInjection;
            output.WriteLine($"{grantCount} grants, {faultCount} times two servers were down");
            faultCount.ShouldBePositive();

            async Task AcquireRepeatedlyAsync(RedisQuorumLockProvider locks, string name)
            {
                while (Volatile.Read(ref grantCount) < Acquisitions)
                {
                    await using var lease = await locks.Mutex(name).AcquireAsync(LongWait);

                    // The lease is exclusive, so the stored token belongs to the previous holder.
                    var previousToken = lastTokens.GetValueOrDefault(name);
                    if (lease.Lost.IsCancellationRequested)
                        continue;
                    lease.FencingToken.ShouldBeGreaterThan(previousToken);
                    lastTokens[name] = lease.FencingToken;
                    Interlocked.Increment(ref grantCount);
                }
            }
        }
        finally
        {
            await Task.WhenAll(providers.Select(locks => locks.DisposeAsync().AsTask()));
            await Task.WhenAll(servers.Select(server => server.DisposeAsync().AsTask()));
        }
    }

    private static RedisQuorumLockProvider Open(RedisServer[] servers) => new(new RedisLockOptions
    {
        Quorum = [.. servers.Select(server => server.ConnectionString)],
        OperationDeadline = TimeSpan.FromSeconds(30),
        LocalPassBudget = TimeSpan.Zero,
        RestartHoldOff = Ttl,
        Ttl = Ttl,
    });

    // A server that restarts empty is unavailable during its hold-off, so wait for it to rejoin before injecting the next fault.
    private static async Task<int> InjectFaultsAsync(RedisServer[] servers, CancellationToken done)
    {
        var random = new Random(9);
        var outages = 0;
        while (!done.IsCancellationRequested)
        {
            // Shuffle a copy, because the caller also uses the array.
            servers = [.. servers];
            random.Shuffle(servers);
            var killed = servers[0];
            var other = servers[1];
            var pausesOther = random.Next(2) == 0;
            await killed.KillAsync();
            if (pausesOther)
                other.Pause();
            else
                await other.KillAsync();
            await Task.Delay(random.Next(50, 500), CancellationToken.None);
            await killed.RestartAsync();
            if (pausesOther)
                other.Resume();
            else
                await other.RestartAsync();
            foreach (var server in servers[..2])
            {
                await Eventually.BecomesTrueAsync(
                    async () => done.IsCancellationRequested || (await server.CliAsync("EXISTS", "locks:token:member")).Number == 1,
                    "the server has rejoined the quorum");
            }

            outages++;
        }

        return outages;
    }
}
