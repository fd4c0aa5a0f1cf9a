using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

/// <summary>Tests that the client's key prefix is rejected, because it doesn't apply to the keys that scripts derive.</summary>
[Tier.System]
public sealed class ClientKeyPrefixTests(RedisServerFixture redis)
{
    private const string Cause = "keyPrefix option is not supported";

    private string PrefixedConnectionString => $"{redis.Server.ConnectionString},keyPrefix=shop:";

    [Fact]
    public void Prefix_in_the_connection_string_is_rejected()
    {
        var options = new RedisLockOptions { ConnectionString = PrefixedConnectionString };

        Should.Throw<ArgumentException>(() => new RedisLockProvider(options)).Message.ShouldContain(Cause);
    }

    [Fact]
    public async Task Prefix_of_the_application_client_is_rejected()
    {
        await using var application = await ConnectionMultiplexer.ConnectAsync(PrefixedConnectionString);

        Should.Throw<ArgumentException>(() => new RedisLockProvider(application)).Message.ShouldContain(Cause);
    }

    [Fact]
    public async Task Prefix_from_ConfigureClient_is_rejected()
    {
        await using var locks = Providers.Open(redis.Server, options =>
        {
            options.OperationDeadline = TimeSpan.FromMilliseconds(500);
            options.ConfigureClient = Clients.CreateConfigureCallback(client => client.KeyPrefix = "shop:");
        });

        await locks.UntilUnavailableAsync(Cause);
    }
}
