using System.Globalization;
using Medallion.Threading;
using RedisLocking.TestSupport;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests the consistency of a provider's two Redis clients. Asynchronous calls use the first client, and synchronous calls use the second.</summary>
[Tier.Redis, NotOnGarnet]
public sealed class TwoClientTests
{
    [Fact]
    [Tier.System]
    public async Task Synchronous_calls_follow_the_first_client_to_another_server_behind_the_same_name()
    {
        await using var former = await RedisServer.StartAsync();
        await using var next = await RedisServer.StartAsync();
        await using var name = TcpProxy.Start(former.Port);
        await using var locks = Provider(name.Endpoint);
        var provider = new DistributedSynchronizationProvider(locks);
        var ofFirst = (await BothClientsAsync(former, provider)).Min();

        name.ServerPort = next.Port;
        await former.CliAsync("CLIENT", "KILL", "ID", ofFirst.ToString(CultureInfo.InvariantCulture));
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                await using var moved = await provider.AcquireLockAsync(Guid.NewGuid().ToString());
                return (await next.CliAsync("EXISTS", "locks:token")).Number == 1;
            },
            "the first client had moved");
        await using var elsewhere = Provider(next.ConnectionString);
        await using var ofOther = await elsewhere.Mutex("other").AcquireAsync(TimeSpan.Zero);

        TryBlocking(provider, "other").ShouldBeFalse();
    }

    [Fact]
    public async Task A_reader_is_not_refused_for_the_place_that_its_flow_has_left_over_the_other_client()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = Provider(server.ConnectionString);
        await using var other = Provider(server.ConnectionString);
        var provider = new DistributedSynchronizationProvider(locks);
        await BothClientsAsync(server, provider);
        await using var reader = await other.ReadLock("shelf").AcquireAsync(TimeSpan.Zero);

        // Warm up: the first writer that leaves the queue loads the script for it.
        (await provider.TryAcquireWriteLockAsync("shelf", TimeSpan.FromMilliseconds(20))).ShouldBeNull();
        await Eventually.BecomesTrueAsync(async () => (await server.CliAsync("EXISTS", "locks:{shelf}:queue")).Number == 0, "the writer had left");
        for (var round = 0; round < 20; round++)
        {
            (await provider.TryAcquireWriteLockAsync("shelf", TimeSpan.FromMilliseconds(20))).ShouldBeNull();
            ReadBlocking(provider).ShouldBeTrue();
        }
    }

    private static RedisLockProvider Provider(string address) =>
        new(new RedisLockOptions { ConnectionString = address, OperationDeadline = TimeSpan.FromSeconds(30) });

    private static bool TryBlocking(DistributedSynchronizationProvider provider, string name)
    {
        using var handle = provider.TryAcquireLock(name);
        return handle is not null;
    }

    private static bool ReadBlocking(DistributedSynchronizationProvider provider)
    {
        using var handle = provider.TryAcquireReadLock("shelf");
        return handle is not null;
    }

    /// <summary>Waits until both clients have sent a lock command, and returns the IDs of their connections.</summary>
    private static async Task<List<long>> BothClientsAsync(RedisServer server, DistributedSynchronizationProvider provider)
    {
        List<long> ids = [];
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                await (await provider.AcquireLockAsync("connected")).DisposeAsync();
                TryBlocking(provider, "connected");
                ids = [.. (await server.CliAsync("CLIENT", "LIST")).Text!.Split('\n')
                    .Where(line => line.Contains(" cmd=eval", StringComparison.Ordinal) || line.Contains(" cmd=del", StringComparison.Ordinal))
                    .Select(line => long.Parse(line.Split(' ')[0]["id=".Length..], CultureInfo.InvariantCulture))];
                return ids.Count == 2;
            },
            "both clients were connected");
        return ids;
    }
}
