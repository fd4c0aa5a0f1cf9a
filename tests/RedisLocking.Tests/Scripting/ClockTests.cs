using RedisLocking.Scripting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Scripting;

/// <summary>Tests a server that doesn't allow scripts to call TIME.</summary>
[Tier.Redis, NotOnGarnet]
public sealed class ClockTests : IAsyncLifetime
{
    private VendorRedis _redis = null!;
    private RedisLockProvider _locks = null!;

    private RedisServer Server => _redis.Primaries[0];

    public async ValueTask InitializeAsync()
    {
        _redis = await VendorRedis.StartAsync(VendorRule.RejectInScripts("TIME"), VendorRule.OneSlotForEachCall, VendorRule.OtherSlotsAreRejectedInScripts);
        _locks = Providers.Open(_redis.ConnectionString, options => options.OperationDeadline = TestTimeouts.ServerCall);
    }

    public async ValueTask DisposeAsync()
    {
        await _locks.DisposeAsync();
        await _redis.DisposeAsync();
    }

    [Theory]
    [InlineData("locks:waits")]
    [InlineData("locks:{order:42}")]
    public async Task Scripts_read_the_server_clock_without_TIME_and_leave_no_key(string key)
    {
        await using var connection = await _redis.ConnectAsync();
        var before = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

        var now = await connection.SendAsync("EVAL", ServerScript.Load("Scripting/clock.lua").Text + "\nreturn clock_ms()", "1", key);

        now.Number.ShouldBeInRange(before, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        (await Server.GetKeysAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Tokens_increase_when_the_counter_is_lost_within_one_clock_tick()
    {
        const string DeleteCounterBetweenTokens = """

            redis.call('SET', KEYS[1], '1')
            local first = next_token(KEYS[1])
            redis.call('DEL', KEYS[1])
            return next_token(KEYS[1]) - first
            """;
        await using var connection = await _redis.ConnectAsync();

        (await connection.SendAsync("EVAL", ServerScript.Load("Scripting/token.lua").Text + DeleteCounterBetweenTokens, "1", "locks:token:{0}"))
            .Number.ShouldBePositive();
    }

    [Fact]
    [Tier.System]
    public async Task Permit_of_a_dead_holder_expires_without_TIME_and_the_other_permit_remains()
    {
        await using var living = await _locks.Semaphore("smtp", 2).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var dead = await SeparateAsyncFlow.RunAsync(() => _locks.Semaphore("smtp", 2).AcquireAsync(TimeSpan.Zero).AsTask());

        // A detached lease isn't renewed, so it expires like the lease of a dead process.
        await dead.DetachAsync(TimeSpan.FromSeconds(1)).WithTestTimeout();

        await using var next = await SeparateAsyncFlow.RunAsync(
            () => _locks.Semaphore("smtp", 2).AcquireAsync(TimeSpan.FromMinutes(1)).AsTask()).WithTestTimeout();

        next.FencingToken.ShouldBeGreaterThan(dead.FencingToken);
        (await SeparateAsyncFlow.RunAsync(() => _locks.Semaphore("smtp", 2).TryAcquireAsync().AsTask())).ShouldBeNull();
    }
}
