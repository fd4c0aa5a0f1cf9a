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
        await using var previous = await RedisServer.StartAsync();
        await using var next = await RedisServer.StartAsync();
        await using var proxy = TcpProxy.Start(previous.Port);
        await using var locks = CreateProvider(proxy.Endpoint);
        var provider = new DistributedSynchronizationProvider(locks);
        var firstClientId = (await ConnectBothClientsAsync(previous, provider)).Min();

        // Route new connections to the next server, and disconnect only the first client, which has the lower ID.
        proxy.ServerPort = next.Port;
        await previous.CliAsync("CLIENT", "KILL", "ID", firstClientId.ToString(CultureInfo.InvariantCulture));
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                await using var moved = await provider.AcquireLockAsync(Guid.NewGuid().ToString());

                // The first acquisition on a server creates its fencing token counter.
                return (await next.CliAsync("EXISTS", "locks:token")).Number == 1;
            },
            "the first client had moved");
        await using var otherProvider = CreateProvider(next.ConnectionString);
        await using var otherLease = await otherProvider.Mutex("other").AcquireAsync(TimeSpan.Zero);

        TryAcquireSynchronously(provider, "other").ShouldBeFalse();
    }

    [Fact]
    public async Task Synchronous_reader_is_not_blocked_by_a_queue_entry_abandoned_through_the_other_client()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = CreateProvider(server.ConnectionString);
        await using var other = CreateProvider(server.ConnectionString);
        var provider = new DistributedSynchronizationProvider(locks);
        await ConnectBothClientsAsync(server, provider);
        await using var reader = await other.ReadLock("shelf").AcquireAsync(TimeSpan.Zero);

        // Warm up: the first writer that leaves the queue loads the script for it.
        (await provider.TryAcquireWriteLockAsync("shelf", TimeSpan.FromMilliseconds(20))).ShouldBeNull();
        await Eventually.BecomesTrueAsync(async () => (await server.CliAsync("EXISTS", "locks:{shelf}:queue")).Number == 0, "the writer had left");

        // Each asynchronous writer times out and leaves the queue. The synchronous reader that follows must not find its entry.
        for (var round = 0; round < 20; round++)
        {
            (await provider.TryAcquireWriteLockAsync("shelf", TimeSpan.FromMilliseconds(20))).ShouldBeNull();
            TryReadSynchronously(provider).ShouldBeTrue();
        }
    }

    private static RedisLockProvider CreateProvider(string address) =>
        new(new RedisLockOptions { ConnectionString = address, OperationDeadline = TimeSpan.FromSeconds(30) });

    private static bool TryAcquireSynchronously(DistributedSynchronizationProvider provider, string name)
    {
        using var handle = provider.TryAcquireLock(name);
        return handle is not null;
    }

    private static bool TryReadSynchronously(DistributedSynchronizationProvider provider)
    {
        using var handle = provider.TryAcquireReadLock("shelf");
        return handle is not null;
    }

    /// <summary>Waits until both clients have sent a lock command, and returns the IDs of their connections.</summary>
    private static async Task<List<long>> ConnectBothClientsAsync(RedisServer server, DistributedSynchronizationProvider provider)
    {
        List<long> ids = [];
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                await (await provider.AcquireLockAsync("connected")).DisposeAsync();
                TryAcquireSynchronously(provider, "connected");
                var clients = await server.CliAsync("CLIENT", "LIST");
                ids = [.. clients.Text!.Split('\n')
                    .Where(line => line.Contains(" cmd=eval", StringComparison.Ordinal) || line.Contains(" cmd=del", StringComparison.Ordinal))
                    .Select(line => long.Parse(line.Split(' ')[0]["id=".Length..], CultureInfo.InvariantCulture))];
                return ids.Count == 2;
            },
            "both clients were connected");
        return ids;
    }
}
