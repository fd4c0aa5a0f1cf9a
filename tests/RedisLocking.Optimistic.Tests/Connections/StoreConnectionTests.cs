using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Connections;

/// <summary>Verifies that the library-managed client handles endpoint changes and password rotation, and warns about eviction.</summary>
[Tier.System]
public sealed class StoreConnectionTests
{
    private static readonly TimeSpan LongDeadline = TestTimeouts.ServerCall;

    [Fact]
    public async Task Writers_and_watches_switch_to_the_new_primary_behind_a_single_endpoint()
    {
        await using var redis = await SingleEndpointRedis.StartAsync();
        var options = new RedisStoreOptions { ConnectionString = redis.Proxy.Endpoint, OperationDeadline = LongDeadline };
        await using var writer = new RedisVersionedStore(options);
        await using var reader = new RedisVersionedStore(options);
        await writer.History.EnableAsync(new HistoryLimits { MaxVersions = 10 });
        var first = await writer.PutAsync("a", 1);
        await writer.PutAsync("a", 2);
        await using var watch = reader.WatchAsync<int>(KeyRange.All, first.Version).GetAsyncEnumerator();
        (await watch.MoveNextAsync().WithTestTimeout()).ShouldBeTrue();

        await redis.FailoverWithStaleReplicaAsync();
        await writer.PutAsync("a", 3);

        // Time out before one minute, when the client library would check the server role itself.
        (await watch.MoveNextAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(40))).ShouldBeTrue();
        watch.Current.Entry!.Value.ShouldBe(3);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Password_rotation_does_not_fail_any_call(bool fromFile)
    {
        await using var server = await RedisServer.StartAsync(new RedisServerOptions { Password = "default-user-password" });
        using var password = await RotatingPassword.CreateAsync(server);
        var section = new ConfigurationBuilder().AddInMemoryCollection(
            [
                new("ConnectionString", $"{server.Endpoint},user={RotatingPassword.User}"),
                new("OperationDeadline", $"{LongDeadline}"),
                new("PasswordFile", fromFile ? password.FilePath : null),
            ]).Build();
        var services = new ServiceCollection().AddRedisOptimisticStore(section);
        if (!fromFile)
        {
            services.Configure<RedisStoreOptions>(options => options.ConfigureClient = (client, _) =>
            {
                client.Password = password.Current;
                return Task.CompletedTask;
            });
        }
        await using var provider = services.BuildServiceProvider();
        var store = provider.GetRequiredService<IVersionedStore>();
        await store.PutAsync("a", 1);

        await password.RotateAsync();

        (await store.GetValueAsync<int>("a")).ShouldBe(1);
    }

    [Fact]
    public async Task Store_logs_a_warning_if_the_server_can_evict_values()
    {
        await using var server = await RedisServer.StartAsync(new RedisServerOptions
        {
            ExtraArguments = ["--maxmemory", "100mb", "--maxmemory-policy", "allkeys-lru"],
        });
        using var log = new RecordedLog(LogLevel.Warning);
        await using var store = new RedisVersionedStore(
            new RedisStoreOptions { ConnectionString = server.ConnectionString, OperationDeadline = LongDeadline },
            loggerFactory: log);

        await store.PutAsync("a", 1);

        await Eventually.BecomesTrueAsync(() => log.Count("can evict versioned values") == 1, "the policy is logged");
    }
}
