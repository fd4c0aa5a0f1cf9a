using RedisLocking.TestSupport;

namespace RedisLocking.InMemory.Tests.Leases;

[Tier.Unit]
public sealed class TokenTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private readonly ManualTime _time = new(Start);

    [Fact]
    public async Task Fencing_token_is_the_clock_time_in_microseconds()
    {
        using var locks = new InMemoryLockProvider(timeProvider: _time);

        (await AcquireTokenAsync(locks, "a")).ShouldBe(new FencingToken(ToUnixMicroseconds(Start)));
        _time.Advance(TimeSpan.FromSeconds(1));
        (await AcquireTokenAsync(locks, "a")).ShouldBe(new FencingToken(ToUnixMicroseconds(Start) + 1_000_000));
    }

    [Fact]
    public async Task Fencing_token_increases_when_the_clock_is_frozen_or_goes_back()
    {
        using var locks = new InMemoryLockProvider(timeProvider: _time);
        var first = await AcquireTokenAsync(locks, "a");

        (await AcquireTokenAsync(locks, "b")).Value.ShouldBe(first.Value + 1);
        _time.StepWallClock(TimeSpan.FromDays(-1));
        (await AcquireTokenAsync(locks, "a")).Value.ShouldBe(first.Value + 2);
    }

    [Fact]
    public async Task Fencing_token_of_a_later_provider_is_greater()
    {
        using var firstProvider = new InMemoryLockProvider(timeProvider: _time);
        var token = await AcquireTokenAsync(firstProvider, "a");
        _time.Advance(TimeSpan.FromTicks(TimeSpan.TicksPerMicrosecond));

        using var laterProvider = new InMemoryLockProvider(timeProvider: _time);

        (await AcquireTokenAsync(laterProvider, "a")).ShouldBeGreaterThan(token);
    }

    private static async Task<FencingToken> AcquireTokenAsync(InMemoryLockProvider locks, string name)
    {
        await using var lease = await locks.Mutex(name).AcquireAsync(TimeSpan.Zero);
        return lease.FencingToken;
    }

    private static long ToUnixMicroseconds(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
}
