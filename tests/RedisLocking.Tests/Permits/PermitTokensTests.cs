using RedisLocking.Contention;

namespace RedisLocking.Tests.Permits;

/// <summary>Each test starts after an entry with token 20 has reserved tokens starting at 100 for ten waiters.</summary>
[Tier.Unit]
public sealed class PermitTokensTests
{
    private PermitTokens _tokens;

    public PermitTokensTests()
    {
        var count = _tokens.Expect(source: 20, arrivals: 10, waiters: 10, forLaterWaiters: false);
        _tokens.OnFetched(first: 100, count);
    }

    [Theory]
    [InlineData(20, 10, true)]
    [InlineData(21, 1, true)]
    [InlineData(20, 11, false)]
    [InlineData(19, 1, false)]
    [InlineData(110, 1, false)]
    public void TryTake_OnlyForEarlierWaiters_AndHoldsThatRedisHadThen(long hold, long arrival, bool takes) =>
        _tokens.TryTake(hold, arrival, out _).ShouldBe(takes);

    [Fact]
    public void TryTake_AfterAGreaterTokenWasUsed_Refuses()
    {
        _tokens.TryUse(110).ShouldBeTrue();

        _tokens.TryTake(hold: 20, arrival: 1, out _).ShouldBeFalse();
    }

    [Fact]
    public void TryUse_AfterAGreaterTokenWasTaken_Refuses()
    {
        _tokens.TryTake(hold: 20, arrival: 1, out _).ShouldBeTrue();

        _tokens.TryUse(99).ShouldBeFalse();
    }

    [Fact]
    public void TryTake_AfterTheTokensOfRedisFell_GoesOn()
    {
        _tokens.TryTake(hold: 20, arrival: 1, out _).ShouldBeTrue();
        var count = _tokens.Expect(source: 20, arrivals: 10, waiters: 9, forLaterWaiters: false);
        _tokens.OnFetched(first: 5, count);

        _tokens.TryTake(hold: 20, arrival: 2, out var token).ShouldBeTrue();
        token.ShouldBe(5);
    }

    [Fact]
    public void Expect_ForManyWaiters_GrowsOnlyWhileTokensAreUsed()
    {
        Fetch(first: 1000, uses: 64).ShouldBe(64);
        Fetch(first: 2000, uses: 3).ShouldBe(128);
        Fetch(first: 3000, uses: 0).ShouldBe(64);

        int Fetch(long first, int uses)
        {
            var count = _tokens.Expect(source: 20, arrivals: 10_000, waiters: 10_000, forLaterWaiters: false);
            _tokens.OnFetched(first, count);
            for (var use = 0; use < uses; use++)
                _tokens.TryTake(hold: 20, arrival: 1, out _).ShouldBeTrue();
            return count;
        }
    }
}
