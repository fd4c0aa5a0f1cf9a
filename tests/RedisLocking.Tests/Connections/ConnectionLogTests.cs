using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Connections;

/// <summary>Tests the log messages about connections.</summary>
[Tier.System]
public sealed class ConnectionLogTests
{
    [Fact]
    public async Task Connection_is_logged_as_restored_only_after_it_was_lost()
    {
        await using var server = await RedisServer.StartAsync();
        using var log = new RecordedLog(LogLevel.Information);

        // A provider's first connection must not be logged as restored.
        for (var provider = 0; provider < 10; provider++)
            await UseProviderAsync();
        log.Count("is restored").ShouldBe(0);

        await UseProviderAsync(async () =>
        {
            await server.KillAsync();
            await Eventually.BecomesTrueAsync(() => log.Count("The connection to Redis at") > 0, "the loss was logged");
            await server.RestartAsync();
            await Eventually.BecomesTrueAsync(() => log.Count("is restored") > 0, "the connection was restored");
        });

        async Task UseProviderAsync(Func<Task>? whileConnected = null)
        {
            using var locks = new RedisLockProvider(
                new RedisLockOptions { ConnectionString = server.ConnectionString, OperationDeadline = TestTimeouts.ServerCall }, loggerFactory: log);
            await locks.WarmUpAsync();
            if (whileConnected is not null)
                await whileConnected();
        }
    }
}
