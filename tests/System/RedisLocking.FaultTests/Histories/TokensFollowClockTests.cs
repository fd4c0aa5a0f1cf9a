using static RedisLocking.FaultTests.Histories.HistoryBuilder;

namespace RedisLocking.FaultTests.Histories;

public sealed class TokensFollowClockTests
{
    private static readonly CampaignRules Rules = new() { MaxTokenLead = Ms(10) };

    [Theory]
    [InlineData(-5000)]
    [InlineData(10)]
    public void Counter_behind_or_close_to_the_clock_is_not_a_violation(double lead) => CreateCounterRead(lead).Check(Rules).IsClean.ShouldBeTrue();

    [Fact]
    public void Counter_far_ahead_of_the_clock_is_a_violation() =>
        CreateCounterRead(lead: 11).SingleViolation(Rules).Message.ShouldBe("locks:token was 11 ms ahead of the clock of redis");

    private static HistoryBuilder CreateCounterRead(double lead) => new HistoryBuilder().Then(new CounterRead(Ms(0), "redis", "locks:token", Ms(lead)));
}
