using System.Text.Json;
using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Commands;

/// <summary>Tests the <c>acquire</c>, <c>renew</c> and <c>release</c> commands.</summary>
public sealed class DetachedLeaseTests(RedisServerFixture redis) : IClassFixture<RedisServerFixture>
{
    [Fact]
    public async Task Lease_is_renewed_and_released_by_its_handle()
    {
        var handle = (await Redislock.RunAsync(redis.Server, "acquire", "--key", "script", "--ttl", "10m")).Output.Trim();
        (await Redislock.RunAsync(redis.Server, "acquire", "--key", "script")).ExitCode.ShouldBe(ExitStatus.Conflict);

        var renewed = await Redislock.RunAsync(redis.Server, "renew", handle);
        renewed.ExitCode.ShouldBe(0);
        renewed.Output.ShouldBe("script: renewed, expires in 10 min\n");
        (await Redislock.RunAsync(redis.Server, "release", handle)).ExitCode.ShouldBe(0);

        var secondRelease = await Redislock.RunAsync(redis.Server, "release", handle);
        secondRelease.ExitCode.ShouldBe(ExitStatus.Lost);
        secondRelease.Error.ShouldStartWith("redislock: the lease had already expired");
        (await Redislock.RunAsync(redis.Server, "renew", handle)).ExitCode.ShouldBe(ExitStatus.Lost);
    }

    [Fact]
    public async Task Lease_handle_can_come_from_the_environment_or_standard_input()
    {
        var handle = (await Redislock.RunAsync(redis.Server, "acquire", "--key", "secret", "--ttl", "10m")).Output.Trim();

        await using var renew = Redislock.StartWith(new() { ["REDISLOCK_REDIS"] = redis.Server.ConnectionString, ["REDISLOCK_LEASE"] = handle }, "renew");
        (await renew.WaitForExitAsync()).ExitCode.ShouldBe(0);
        await using var release = Redislock.Start(redis.Server, "release", "-");
        await release.WriteAsync(handle + "\n");
        (await release.WaitForExitAsync()).ExitCode.ShouldBe(0);
    }

    [Fact]
    public async Task JSON_output_includes_the_token_and_expiry_of_a_lease()
    {
        var acquired = JsonElement.Parse((await Redislock.RunAsync(redis.Server, "acquire", "--key", "json", "--ttl", "1m", "--json")).Output);
        acquired.GetProperty("name").GetString().ShouldBe("json");
        acquired.GetProperty("token").GetInt64().ShouldBeGreaterThan(0);
        acquired.GetProperty("expiresIn").GetDouble().ShouldBe(60);

        var handle = acquired.GetProperty("lease").GetString()!;
        var renewed = JsonElement.Parse((await Redislock.RunAsync(redis.Server, "renew", handle, "--json")).Output);
        renewed.GetProperty("token").GetInt64().ShouldBe(acquired.GetProperty("token").GetInt64());
        renewed.GetProperty("expiresIn").GetDouble().ShouldBeInRange(1, 60);
        (await Redislock.RunAsync(redis.Server, "release", handle, "--json")).Output.ShouldBe("{\"released\":true}\n");
    }

    [Fact]
    public async Task Waiting_acquire_leaves_the_queue_on_SIGINT()
    {
        await Redislock.RunAsync(redis.Server, "acquire", "--key", "acquire queue", "--ttl", "10m");
        await using var waiter = Redislock.Start(redis.Server, "acquire", "--key", "acquire queue", "--wait", "forever");
        await Eventually.BecomesTrueAsync(
            async () => (await redis.Server.CliAsync("ZCARD", "locks:{acquire queue}:queue")).Number == 1, "the caller is queued");

        waiter.Signal(Redislock.SigInt);

        (await waiter.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Interrupted);
        (await redis.Server.CliAsync("ZCARD", "locks:{acquire queue}:queue")).Number.ShouldBe(0);
    }
}
