using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Connections;

[Tier.System]
public sealed class LoadingServerTests
{
    [Fact]
    public async Task Calls_to_a_loading_server_report_the_cause_and_keep_their_connection()
    {
        await using var server = await RedisServer.StartAsync();
        Assert.SkipWhen(await server.GetVersionAsync() < new Version(7, 0), "The enable-debug-command option requires Redis 7.0.");

        // Each key is delayed by 10 ms, so loading lasts until the test stops the server.
        await server.RestartAsync("--key-load-delay", "10000", "--enable-debug-command", "yes", "--loading-process-events-interval-bytes", "1024");
        await server.CliAsync("EVAL", "for i = 1, 20000 do redis.call('SET', 'k' .. i, redis.sha1hex(i) .. redis.sha1hex(-i)) end", "0");
        using var log = new RecordedLog(LogLevel.Information);
        var options = new RedisLockOptions { ConnectionString = server.Endpoint, OperationDeadline = TimeSpan.FromSeconds(1) };
        await using var locks = new RedisLockProvider(options, loggerFactory: log);
        await Eventually.BecomesTrueAsync(() => locks.CanLockAsync(), "the provider is connected");

        var loading = server.CliAsync("DEBUG", "RELOAD");
        await Eventually.BecomesTrueAsync(async () => !await locks.CanLockAsync(), "the server is loading");
        await locks.UntilUnavailableAsync("Redis is loading the dataset");

        // A later call must still report the cause.
        await locks.UntilUnavailableAsync("Redis is loading the dataset");

        log.Lines.Where(line => line.Contains("failed: Loading", StringComparison.Ordinal)).ShouldBeEmpty();
        await server.KillAsync();
        await ((Task)loading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }
}
