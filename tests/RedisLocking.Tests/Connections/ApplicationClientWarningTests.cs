using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

[Tier.System]
public sealed class ApplicationClientWarningTests : DedicatedRedisTestBase
{
    [Fact]
    public async Task Providers_with_an_application_managed_client_log_one_warning_about_failovers()
    {
        using var log = new RecordedLog(LogLevel.Warning);
        await using var client = await ConnectionMultiplexer.ConnectAsync(Server.ConnectionString);

        await using var withoutLogging = new RedisLockProvider(client);
        await using var first = new RedisLockProvider(client, loggerFactory: log);
        await using var second = new RedisLockProvider(client, loggerFactory: log);

        var warning = log.Lines.ShouldHaveSingleItem();
        warning.ShouldContain("failover");
        warning.ShouldContain("RedisLockOptions.ConnectionString");
    }
}
