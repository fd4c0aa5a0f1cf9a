using static RedisLocking.FaultTests.Histories.Story;

namespace RedisLocking.FaultTests.Histories;

public sealed class TokensFollowClockTests
{
    private static readonly CampaignRules Rules = new() { MostTokenLead = Ms(10) };

    [Theory]
    [InlineData(-5000)]
    [InlineData(10)]
    public void A_counter_behind_the_clock_or_close_to_it_is_clean(double lead) => Read(lead).Check(Rules).IsClean.ShouldBeTrue();

    [Fact]
    public void A_counter_that_is_far_ahead_is_a_violation() =>
        Read(lead: 11).OnlyViolation(Rules).Sentence.ShouldBe("locks:token was 11 ms ahead of the clock of redis");

    private static Story Read(double lead) => new Story().Then(new CounterRead(Ms(0), "redis", "locks:token", Ms(lead)));
}
