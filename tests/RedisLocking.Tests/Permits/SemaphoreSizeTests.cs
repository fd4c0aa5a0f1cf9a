using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Permits;

[Tier.System]
public sealed class SemaphoreSizeTests(RedisServerFixture redis)
{
    [Fact]
    public async Task Two_providers_that_disagree_on_a_semaphore_size_each_log_one_warning()
    {
        var prefix = Providers.NewPrefix();
        var olderLog = new RecordedLog(LogLevel.Warning);
        var newerLog = new RecordedLog(LogLevel.Warning);
        await using var older = Open(prefix, olderLog);

        // The newer of two providers is determined by the clock, with millisecond resolution.
        await Task.Delay(20, TestContext.Current.CancellationToken);
        await using var newer = Open(prefix, newerLog);
        await using var held = await older.Semaphore("smtp", 5).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        for (var round = 0; round < 3; round++)
        {
            await using var newerLease = await newer.Semaphore("smtp", 3).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
            await using var olderLease = await older.Semaphore("smtp", 5).AcquireAsync(TimeSpan.FromMinutes(5)).WithTestTimeout();
        }

        olderLog.Count("smtp").ShouldBe(1);
        newerLog.Count("smtp").ShouldBe(1);
    }

    private RedisLockProvider Open(string prefix, ILoggerFactory log) =>
        new(new RedisLockOptions { ConnectionString = redis.Server.ConnectionString, KeyPrefix = prefix, OperationDeadline = TestTimeouts.ServerCall },
            loggerFactory: log);
}
