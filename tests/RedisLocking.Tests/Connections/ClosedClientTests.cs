using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

/// <summary>Tests an application that closes its connection before it disposes the provider that has subscriptions on it.</summary>
[Tier.System]
public sealed class ClosedClientTests
{
    [Fact]
    public async Task Provider_can_be_disposed_after_the_application_closes_its_connection()
    {
        await using var server = await RedisServer.StartAsync();
        var applicationClient = await ConnectionMultiplexer.ConnectAsync(server.ConnectionString);
        var locks = new RedisLockProvider(applicationClient);
        await locks.WarmUpAsync();

        await applicationClient.CloseAsync();

        await locks.DisposeAsync().AsTask().WithTestTimeout();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Error_for_a_disposed_application_client_includes_the_remedy(bool wasUsed)
    {
        await using var server = await RedisServer.StartAsync();
        var applicationClient = await ConnectionMultiplexer.ConnectAsync(server.ConnectionString);
        await using var locks = new RedisLockProvider(applicationClient);
        if (wasUsed)
            await locks.Mutex("used").RunAsync(TimeSpan.FromSeconds(30), (_, _) => Task.CompletedTask);

        await applicationClient.DisposeAsync();

        (await Should.ThrowAsync<LockUnavailableException>(() => locks.Mutex("a").TryAcquireAsync().AsTask())).Message.ShouldContain("set ConnectionString");
    }

    [Fact]
    public async Task Observer_is_notified_of_provider_disposal_even_if_the_connection_was_closed_first()
    {
        await using var server = await RedisServer.StartAsync();
        var applicationClient = await ConnectionMultiplexer.ConnectAsync(server.ConnectionString);
        var locks = new RedisLockProvider(applicationClient);
        await using var changes = locks.Election("billing").ObserveAsync().GetAsyncEnumerator();

        // Read the initial state, so that the next read waits for a change.
        (await changes.MoveNextAsync().AsTask().WithTestTimeout()).ShouldBeTrue();
        await locks.UntilProbesCompleteAsync();

        var next = changes.MoveNextAsync().AsTask();
        await applicationClient.CloseAsync();
        await locks.DisposeAsync().AsTask().WithTestTimeout();

        (await Should.ThrowAsync<LockUnavailableException>(() => next.WithTestTimeout())).Message.ShouldContain("The provider was closed");
    }
}
