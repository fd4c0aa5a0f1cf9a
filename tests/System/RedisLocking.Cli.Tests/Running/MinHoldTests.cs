using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Running;

[Extended]
public sealed class MinHoldTests(RedisServerFixture redis, LockServerFixture service) : IClassFixture<RedisServerFixture>, IClassFixture<LockServerFixture>
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Minimum_hold_applies_after_a_short_command_and_after_a_release(bool overService)
    {
        (await RunAsync("run", "--key", "short", "--min-hold", "10m", "--", "true")).ExitCode.ShouldBe(0);
        (await RunAsync("run", "--key", "short", "--", "true")).ExitCode.ShouldBe(ExitStatus.Conflict);

        var handle = (await RunAsync("acquire", "--key", "script", "--ttl", "5m", "--min-hold", "10m")).Output.Trim();
        (await RunAsync("release", handle)).ExitCode.ShouldBe(0);
        (await RunAsync("acquire", "--key", "script")).ExitCode.ShouldBe(ExitStatus.Conflict);

        // An acquisition after a wait uses a different code path than one of a free lock.
        await RunAsync("acquire", "--key", "waited", "--ttl", "5s");
        (await RunAsync("run", "--key", "waited", "--wait", "50s", "--min-hold", "10m", "--", "true")).ExitCode.ShouldBe(0);
        (await RunAsync("acquire", "--key", "waited")).ExitCode.ShouldBe(ExitStatus.Conflict);

        Task<Redislock.Result> RunAsync(params string[] arguments) =>
            overService ? service.Server.RunAsync(arguments) : Redislock.RunAsync(redis.Server, arguments);
    }
}
