using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

/// <summary>Tests that a replica answers no reads. This replica has never received the data, like a previous primary that has just restarted.</summary>
[Tier.System]
public sealed class ReplicaReadTests : IAsyncLifetime
{
    private static readonly TimeSpan ShortDeadline = TimeSpan.FromMilliseconds(500);

    private RedisServer _primary = null!;
    private RedisServer _replica = null!;

    public async ValueTask InitializeAsync()
    {
        _primary = await RedisServer.StartAsync();
        _replica = await RedisServer.StartAsync();

        // The replica can't log in, so it stays empty.
        await _replica.CliAsync("CONFIG", "SET", "masterauth", "wrong");
        await _replica.CliAsync("REPLICAOF", "127.0.0.1", _primary.Endpoint.Split(':')[1]);
    }

    public async ValueTask DisposeAsync()
    {
        await _replica.DisposeAsync();
        await _primary.DisposeAsync();
    }

    [Fact]
    public async Task Reads_fail_if_only_a_replica_responds()
    {
        await using var locks = Providers.Open(_replica.Endpoint, options => options.OperationDeadline = ShortDeadline);

        await Should.ThrowAsync<LockUnavailableException>(() => locks.Administration.FindAsync("a").AsTask());
        await locks.UntilUnavailableAsync("only a replica responds");
        await Should.ThrowAsync<LockUnavailableException>(() => locks.Administration.FindAsync("a").AsTask());
    }

    [Fact]
    public async Task Reads_fail_after_the_server_of_the_application_client_has_become_a_replica()
    {
        await using var application = await ConnectionMultiplexer.ConnectAsync(_primary.Endpoint);
        await using var locks = new RedisLockProvider(application, new RedisLockOptions { OperationDeadline = ShortDeadline });
        await Eventually.BecomesTrueAsync(() => locks.CanLockAsync(), "the provider is connected");

        await _primary.CliAsync("REPLICAOF", "127.0.0.1", _replica.Endpoint.Split(':')[1]);
        await _primary.CliAsync("CLIENT", "KILL", "TYPE", "normal");
        await Eventually.BecomesTrueAsync(
            () => application.GetServer(_primary.Endpoint) is { IsConnected: true, IsReplica: true }, "the client has reconnected to a replica");

        await Should.ThrowAsync<LockUnavailableException>(() => locks.Administration.FindAsync("a").AsTask());
        await Should.ThrowAsync<LockUnavailableException>(() => locks.Administration.ListAsync().AsTask());
    }

    [Fact]
    public async Task Application_client_that_connects_on_demand_finds_the_primary()
    {
        await using var holder = Providers.Open(_primary.Endpoint);
        await using var lease = await holder.Mutex("a").AcquireAsync(TimeSpan.Zero);
        await using var application = await ConnectionMultiplexer.ConnectAsync($"{_replica.Endpoint},{_primary.Endpoint},connectMode=OnDemand");
        await using var locks = new RedisLockProvider(application, new RedisLockOptions { OperationDeadline = Clients.LongDeadline });

        (await locks.Administration.FindAsync("a")).ShouldNotBeNull();
    }
}
