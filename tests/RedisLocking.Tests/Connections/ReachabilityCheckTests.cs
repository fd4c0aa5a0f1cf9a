using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RedisLocking.Configuration;
using RedisLocking.Connections;
using RedisLocking.TestSupport;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

[Tier.System]
public sealed class ReachabilityCheckTests : DedicatedRedisTestBase
{
    private const int UnreachableEventId = 27;
    private const int NewClientFailedEventId = 23;
    private const string FailQuickly = "connectTimeout=500,connectRetry=1";

    private readonly ReachabilityCheck _check = new(interval: TimeSpan.Zero);

    [Fact]
    public async Task Host_starts_and_logs_the_address_of_each_unreachable_server_of_a_quorum()
    {
        using var log = new RecordedLog(LogLevel.Warning);
        var first = await StartRefusingProxyAsync();
        var second = await StartRefusingProxyAsync();
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddSingleton<ILoggerFactory>(log);
        builder.AddRedisLocks(configure: options =>
            options.Quorum = [$"{Server.Endpoint},connectTimeout=60000", $"{first.Endpoint},{FailQuickly}", $"{second.Endpoint},{FailQuickly}"]);
        using var host = builder.Build();

        await host.StartAsync().WithTestTimeout();

        await UntilReportedAsync(log, first);
        await UntilReportedAsync(log, second);
    }

    [Fact]
    public async Task Connections_to_the_same_unreachable_Sentinel_log_one_warning_without_the_password()
    {
        using var log = new RecordedLog(LogLevel.Warning);
        var network = await StartRefusingProxyAsync();
        var connectionString = $"{network.Endpoint},serviceName=shop,password=s3cr3t,{FailQuickly}";

        await Task.WhenAll(_check.RunAsync(Connect(connectionString, log)), _check.RunAsync(Connect(connectionString, log))).WithTestTimeout();

        var warning = log.Lines.ShouldHaveSingleItem();
        warning.ShouldStartWith($"Redis at {network.Endpoint} has been unavailable since startup: no Sentinel responds");
        warning.ShouldNotContain("s3cr3t");
    }

    [Fact]
    public async Task Disconnected_client_of_the_application_is_reported()
    {
        using var log = new RecordedLog(LogLevel.Warning);
        var network = await StartRefusingProxyAsync();
        await using var client = await ConnectionMultiplexer.ConnectAsync($"{network.Endpoint},abortConnect=false,{FailQuickly}");
        await using var connection = RedisConnection.FromClient(client, new MonotonicClock(TimeProvider.System), log);

        await _check.RunAsync(connection).WithTestTimeout();

        await UntilReportedAsync(log, network);
    }

    [Fact]
    public async Task Failing_ConfigureClient_callback_is_reported()
    {
        using var log = new RecordedLog(LogLevel.Warning);
        var credentials = new ClientCredentials(PasswordFile: null, (_, _) => throw new InvalidDataException());

        await _check.RunAsync(Connect($"{Server.Endpoint},connectTimeout=60000", log, credentials)).WithTestTimeout();

        log.Lines.ShouldHaveSingleItem().ShouldContain("ConfigureClient threw InvalidDataException");
    }

    [Fact]
    public async Task Slow_first_connection_logs_no_warning()
    {
        using var log = new RecordedLog(LogLevel.Warning);
        var network = DisposeAfterTest(TcpProxy.Start(Server.Port));
        network.HoldReplies();
        var checking = _check.RunAsync(Connect($"{network.Endpoint},connectTimeout=600000", log));
        await Eventually.BecomesTrueAsync(() => network.Requests > 0, "the client is waiting for a reply");
        checking.IsCompleted.ShouldBeFalse();

        network.PassReplies();

        await checking.WithTestTimeout();
        log.CountEvent(UnreachableEventId).ShouldBe(0);
    }

    [Fact]
    public async Task Rejected_login_that_is_already_logged_gets_no_second_warning()
    {
        using var log = new RecordedLog(LogLevel.Warning);
        var server = DisposeAfterTest(await RedisServer.StartAsync(new RedisServerOptions { Password = "right" }));
        var connection = Connect($"{server.Endpoint},password=wrong,connectRetry=1", log);
        await connection.OpenAsync().WithTestTimeout();
        await Eventually.BecomesTrueAsync(() => log.CountEvent(NewClientFailedEventId) > 0, "the rejection is logged");

        await _check.RunAsync(connection).WithTestTimeout();

        log.CountEvent(UnreachableEventId).ShouldBe(0);
    }

    [Fact]
    public async Task Disposed_connection_logs_no_warning()
    {
        using var log = new RecordedLog(LogLevel.Warning);
        var connection = Connect(Server.Endpoint, log);
        await connection.DisposeAsync();

        await _check.RunAsync(connection).WithTestTimeout();

        log.Lines.ShouldBeEmpty();
    }

    // The client sometimes raises an event for its first failure. The warning for that event then replaces the one for an unavailable server.
    private static Task UntilReportedAsync(RecordedLog log, TcpProxy network) =>
        Eventually.BecomesTrueAsync(() => log.Count($"Redis at {network.Endpoint} ") > 0, "the address is reported");

    private RedisConnection Connect(string connectionString, RecordedLog log, ClientCredentials credentials = default) =>
        DisposeAfterTest(RedisConnection.Create(connectionString, new MonotonicClock(TimeProvider.System), log, credentials));

    private async Task<TcpProxy> StartRefusingProxyAsync()
    {
        var network = DisposeAfterTest(TcpProxy.Start(Server.Port));
        await network.RefuseConnectionsAsync();
        return network;
    }
}
