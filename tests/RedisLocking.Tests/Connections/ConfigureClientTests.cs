using System.Collections.Concurrent;
using RedisLocking.Configuration;
using RedisLocking.TestSupport;
using StackExchange.Redis;
using StackExchange.Redis.Configuration;

namespace RedisLocking.Tests.Connections;

/// <summary>Tests what the <c>ConfigureClient</c> callback can change, and how its failures are handled.</summary>
[Tier.System]
public sealed class ConfigureClientTests(RedisServerFixture redis)
{
    private static readonly TimeSpan ShortDeadline = TimeSpan.FromMilliseconds(300);

    [Fact]
    public async Task Failing_ConfigureClient_is_reported_and_retried_at_a_limited_rate()
    {
        var calls = 0;
        var isDown = true;
        var thrown = new HttpRequestException("The token service is down.");
        await using var locks = Open((_, _) =>
        {
            Interlocked.Increment(ref calls);
            return Volatile.Read(ref isDown) ? throw thrown : Task.CompletedTask;
        });
        var startedAt = TimeProvider.System.GetTimestamp();

        for (var attempt = 0; attempt < 20; attempt++)
        {
            var exception = await Should.ThrowAsync<LockUnavailableException>(() => locks.AcquireAndReleaseAsync());
            exception.Message.ShouldContain("ConfigureClient threw HttpRequestException: The token service is down");
            exception.GetBaseException().ShouldBeSameAs(thrown);
        }

        const int MaxRetriesPerSecond = 2;
        calls.ShouldBeLessThanOrEqualTo(1 + (int)(MaxRetriesPerSecond * TimeProvider.System.GetElapsedTime(startedAt).TotalSeconds));
        Volatile.Write(ref isDown, false);
        await Eventually.BecomesTrueAsync(() => locks.CanLockAsync(), "locks can be acquired");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Hanging_ConfigureClient_is_reported_canceled_and_retried(bool blocksItsThread)
    {
        using var unblock = new ManualResetEventSlim();
        var firstCall = new TaskCompletionSource<CancellationToken>();
        await using var locks = Open(
            (_, cancellation) =>
            {
                var isFirstCall = firstCall.TrySetResult(cancellation);
                if (!isFirstCall)
                    return Task.CompletedTask;
                if (blocksItsThread)
                    unblock.Wait(CancellationToken.None);
                return new TaskCompletionSource().Task;
            },
            ShortDeadline,
            ",connectTimeout=3000");

        await locks.UntilUnavailableAsync("ConfigureClient has not completed yet");

        await (await firstCall.Task).WaitForCancellationAsync();
        await Eventually.BecomesTrueAsync(() => locks.CanLockAsync(), "locks can be acquired");
        unblock.Set();
    }

    [Fact]
    public async Task Error_for_a_slow_ConfigureClient_includes_the_timeout()
    {
        await using var locks = Open((_, cancellation) => Task.Delay(Timeout.Infinite, cancellation), settings: ",connectTimeout=200");

        await locks.UntilUnavailableAsync("ConfigureClient did not complete within 0.2 s, the connectTimeout of the connection string");
    }

    [Theory]
    [InlineData(nameof(ConfigurationOptions.EndPoints))]
    [InlineData(nameof(ConfigurationOptions.ServiceName))]
    [InlineData(nameof(ConfigurationOptions.DefaultDatabase))]
    public async Task ConfigureClient_cannot_change_the_servers_or_the_database(string changed)
    {
        await using var locks = Open(Clients.CreateConfigureCallback(client =>
        {
            if (changed == nameof(client.EndPoints))
                client.EndPoints.Clear();
            client.ServiceName = changed == nameof(client.ServiceName) ? "other" : null;
            client.DefaultDatabase = changed == nameof(client.DefaultDatabase) ? 3 : null;
        }));

        await locks.UntilUnavailableAsync("ConfigureClient changed EndPoints, ServiceName or DefaultDatabase");
    }

    [Fact]
    public async Task Channel_prefix_from_ConfigureClient_is_ignored()
    {
        var prefix = Providers.NewPrefix();
        await using var locks = Providers.Open(redis.Server, options =>
        {
            options.KeyPrefix = prefix;
            options.ConfigureClient = Clients.CreateConfigureCallback(client => client.ChannelPrefix = RedisChannel.Literal("shop:"));
        });

        await locks.AcquireAndReleaseAsync();

        await Eventually.BecomesTrueAsync(
            async () => (await redis.Server.CliAsync("PUBSUB", "NUMSUB", $"{prefix}:wake:forced")).Items[1].Number == 1,
            "the provider is subscribed without the prefix");
    }

    // The recipe for Microsoft Entra ID depends on this, because the token of a separate pub/sub connection isn't renewed.
    [Fact]
    public async Task ConfigureClient_can_put_scripts_and_subscriptions_on_one_connection()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = Providers.Open(server, options => options.ConfigureClient = Clients.CreateConfigureCallback(client =>
        {
            client.Protocol = RedisProtocol.Resp3;
            client.SharedSubscriptionConnection = true;
        }));

        await Eventually.BecomesTrueAsync(
            async () =>
            {
                await locks.AcquireAndReleaseAsync();
                var subscribers = (await server.GetLibraryConnectionsAsync()).Where(line => !line.Contains(" sub=0 ", StringComparison.Ordinal));
                return subscribers.Any(line => line.Contains(" cmd=eval", StringComparison.Ordinal));
            },
            "a subscribed connection has run a script");
    }

    [Fact]
    public async Task Client_whose_first_login_is_rejected_is_replaced_without_a_call()
    {
        await using var server = await RedisServer.StartAsync(new RedisServerOptions { Password = "right" });
        var password = "expired";
        await using var connection = Clients.Connect(
            server.Endpoint,
            new ClientCredentials(PasswordFile: null, Clients.CreateConfigureCallback(client => client.Password = Volatile.Read(ref password))));
        (await connection.OpenAsync()).IsConnected.ShouldBeFalse();

        Volatile.Write(ref password, "right");

        await Eventually.BecomesTrueAsync(() => connection.Current!.IsConnected, "a client has logged in");
    }

    /// <summary>Simulates how Microsoft.Azure.StackExchangeRedis renews its access tokens.</summary>
    [Fact]
    public async Task Options_provider_receives_every_client_and_can_reauthenticate_it()
    {
        await using var server = await RedisServer.StartAsync(new RedisServerOptions { Password = "of the default user" });
        using var password = await RotatingPassword.CreateAsync(server);
        var defaults = new RotatingPasswordDefaults(password);
        await using var locks = Providers.Open(server.Endpoint, options =>
        {
            options.OperationDeadline = Clients.LongDeadline;
            options.ConfigureClient = Clients.CreateConfigureCallback(client => client.Defaults = defaults);
        });
        await locks.AcquireAndReleaseAsync();
        await Eventually.BecomesTrueAsync(() => defaults.Connected.Count >= 2, "the first and the spare client are known");

        await password.ChangeAsync();

        foreach (var client in defaults.Connected)
            (await client.GetServers()[0].ExecuteAsync("AUTH", RotatingPassword.User, password.Current)).ToString().ShouldBe("OK");
        await locks.AcquireAndReleaseAsync();
    }

    private RedisLockProvider Open(Func<ConfigurationOptions, CancellationToken, Task> configure, TimeSpan? deadline = null, string settings = "") =>
        Providers.Open(redis.Server.ConnectionString + settings, options =>
        {
            options.KeyPrefix = Providers.NewPrefix();
            options.ConfigureClient = configure;
            options.OperationDeadline = deadline ?? Clients.LongDeadline;
        });

    private sealed class RotatingPasswordDefaults(RotatingPassword password) : DefaultOptionsProvider
    {
        public ConcurrentQueue<ConnectionMultiplexer> Connected { get; } = new();

        public override string User => RotatingPassword.User;

        public override string Password => password.Current;

        public override Task AfterConnectAsync(ConnectionMultiplexer multiplexer, Action<string> log)
        {
            Connected.Enqueue(multiplexer);
            return Task.CompletedTask;
        }
    }
}
