using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Mutexes;

/// <summary>Verifies that fencing tokens increase even if the counter is lost, and that an invalid counter is rejected.</summary>
[Tier.Redis, NotOnGarnet]
public sealed class TokenTests
{
    [Fact]
    [Tier.System]
    public async Task Tokens_increase_over_10000_acquisitions_with_frequent_flushes()
    {
        await using var server = await RedisServer.StartAsync();
        await using var cli = await server.ConnectAsync();
        await using var locks = Providers.Open(server);
        var mutex = locks.Mutex("order:42");
        var last = default(FencingToken);
        for (var acquisition = 1; acquisition <= 10_000; acquisition++)
        {
            await using (var lease = await mutex.AcquireAsync(TimeSpan.Zero))
            {
                lease.FencingToken.ShouldBeGreaterThan(last);
                last = lease.FencingToken;
            }

            if (acquisition % 7 == 0)
                await cli.SendAsync("FLUSHALL");
        }
    }

    [Fact]
    [Tier.System]
    public async Task Tokens_increase_after_a_restart_without_persistence_and_after_the_counter_is_deleted()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = Providers.Open(server);
        var mutex = locks.Mutex("order:42");
        var initialToken = await AcquireTokenAsync(mutex);

        await server.KillAsync();
        await server.RestartAsync();
        (await server.CliAsync("DBSIZE")).Number.ShouldBe(0);
        var tokenAfterRestart = await AcquireTokenAsync(mutex);
        await server.CliAsync("DEL", "locks:token");
        var tokenAfterDeletion = await AcquireTokenAsync(mutex);

        tokenAfterRestart.ShouldBeGreaterThan(initialToken);
        tokenAfterDeletion.ShouldBeGreaterThan(tokenAfterRestart);
    }

    [Fact]
    public async Task Tokens_continue_from_a_counter_that_is_ahead_of_the_clock()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = Providers.Open(server);
        await server.CliAsync("SET", "locks:token", "8000000000000000");

        (await AcquireTokenAsync(locks.Mutex("a"))).Value.ShouldBe(8_000_000_000_000_001);
        (await AcquireTokenAsync(locks.Mutex("b"))).Value.ShouldBe(8_000_000_000_000_002);
        (await server.CliAsync("GET", "locks:token")).Text.ShouldBe("8000000000000002");
    }

    [Fact]
    public async Task Counter_that_is_ahead_of_the_clock_reserves_no_token_block_and_the_lock_is_still_passed()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = Providers.Open(server, options => options.LocalPassBudget = TimeSpan.FromSeconds(10));
        await server.CliAsync("SET", "locks:token", "8000000000000000");
        var first = await locks.Mutex("a").AcquireAsync(TimeSpan.Zero);
        var waiters = Enumerable.Range(0, 20).Select(_ => locks.Mutex("a").AcquireAsync(TimeSpan.FromMinutes(5)).AsTask()).ToList();

        await first.DisposeAsync();

        foreach (var (index, waiter) in waiters.Index())
        {
            await using var lease = await waiter.WithTestTimeout();
            lease.FencingToken.Value.ShouldBe(8_000_000_000_000_002 + index);
            (await server.CliAsync("GET", "locks:token")).Text.ShouldBe($"{lease.FencingToken.Value}");
        }
    }

    [Theory]
    [InlineData("not a number")]
    [InlineData("-5")]
    [InlineData("1.5")]
    [InlineData("9007199254740992")]
    public async Task Invalid_counter_throws_LockUnavailableException_and_is_left_unchanged(string value)
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = Providers.Open(server);
        await server.CliAsync("SET", "locks:token", value);

        var failure = await Should.ThrowAsync<LockUnavailableException>(async () => await locks.Mutex("a").TryAcquireAsync());

        failure.Message.ShouldContain("token counter");
        (await server.GetKeysAsync()).ShouldBe(["locks:token"]);
        (await server.CliAsync("GET", "locks:token")).Text.ShouldBe(value);
    }

    private static async Task<FencingToken> AcquireTokenAsync(IDistributedLock mutex)
    {
        await using var lease = await mutex.AcquireAsync(TimeSpan.Zero);
        return lease.FencingToken;
    }
}
