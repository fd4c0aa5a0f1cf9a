using RedisLocking.Acquisition;

namespace RedisLocking.Tests.Permits;

/// <summary>Each test starts after an entry with token 20 has reserved tokens starting at 100 for ten waiters.</summary>
[Tier.Unit]
public sealed class PermitTokensTests
{
    private PermitTokens _tokens;

    public PermitTokensTests()
    {
        var count = _tokens.BeginRequest(source: 20, latestArrival: 10, waiters: 10, forLaterWaiters: false);
        _tokens.OnFetched(first: 100, count);
    }

    [Theory]
    [InlineData(20, 10, true)]
    [InlineData(21, 1, true)]
    [InlineData(20, 11, false)]
    [InlineData(19, 1, false)]
    [InlineData(110, 1, false)]
    public void TryTake_succeeds_only_for_waiters_and_entries_that_existed_when_the_tokens_were_reserved(long entryToken, long arrival, bool expected) =>
        _tokens.TryTake(entryToken, arrival, out _).ShouldBe(expected);

    [Fact]
    public void TryTake_fails_after_a_greater_token_was_used()
    {
        _tokens.TryUse(110).ShouldBeTrue();

        _tokens.TryTake(entryToken: 20, arrival: 1, out _).ShouldBeFalse();
    }

    [Fact]
    public void TryUse_fails_after_a_greater_token_was_taken()
    {
        _tokens.TryTake(entryToken: 20, arrival: 1, out _).ShouldBeTrue();

        _tokens.TryUse(99).ShouldBeFalse();
    }

    [Fact]
    public void TryTake_succeeds_after_the_tokens_in_Redis_decreased()
    {
        _tokens.TryTake(entryToken: 20, arrival: 1, out _).ShouldBeTrue();
        var count = _tokens.BeginRequest(source: 20, latestArrival: 10, waiters: 9, forLaterWaiters: false);
        _tokens.OnFetched(first: 5, count);

        _tokens.TryTake(entryToken: 20, arrival: 2, out var token).ShouldBeTrue();
        token.ShouldBe(5);
    }

    [Fact]
    public void Token_request_grows_only_while_the_reserved_tokens_are_used()
    {
        Fetch(first: 1000, uses: 64).ShouldBe(64);
        Fetch(first: 2000, uses: 3).ShouldBe(128);
        Fetch(first: 3000, uses: 0).ShouldBe(64);

        int Fetch(long first, int uses)
        {
            var count = _tokens.BeginRequest(source: 20, latestArrival: 10_000, waiters: 10_000, forLaterWaiters: false);
            _tokens.OnFetched(first, count);
            for (var use = 0; use < uses; use++)
                _tokens.TryTake(entryToken: 20, arrival: 1, out _).ShouldBeTrue();
            return count;
        }
    }
}
