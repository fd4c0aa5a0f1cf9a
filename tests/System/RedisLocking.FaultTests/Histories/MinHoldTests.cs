using static RedisLocking.FaultTests.Histories.Story;

namespace RedisLocking.FaultTests.Histories;

public sealed class MinHoldTests
{
    [Fact]
    public void A_grant_within_the_MinHold_of_a_released_lease_is_a_violation() =>
        Released().Held("b", 50, 60, token: 2).OnlyViolation().Sentence.ShouldBe("b got job before the MinHold of a had passed");

    [Fact]
    public void The_time_counts_from_the_ask() =>
        new Story().Held("a", 80, 90, token: 1, asked: 0, minHold: 100).Held("b", 100, 110, token: 2).Check().IsClean.ShouldBeTrue();

    [Fact]
    public void A_release_without_an_answer_promises_nothing() =>
        Released(ReleaseOutcome.Unknown).Held("b", 50, 60, token: 2).Check().IsClean.ShouldBeTrue();

    [Fact]
    public void A_fault_that_loses_the_lock_ends_the_time() =>
        Released().Held("b", 50, 60, token: 2).Check(new CampaignRules { Windows = [new Window(Ms(30), Ms(40), "deleted")] }).IsClean.ShouldBeTrue();

    [Fact]
    public void A_reader_keeps_out_writers_but_not_readers()
    {
        static Story Next(HeldAs next) => new Story().Held("a", 1, 10, token: 1, @as: HeldAs.Reader, minHold: 100).Held("b", 50, 60, token: 2, @as: next);

        Next(HeldAs.Reader).Check().IsClean.ShouldBeTrue();
        Next(HeldAs.Writer).OnlyViolation().Check.ShouldBe("a released lock stays taken for its MinHold");
    }

    private static Story Released(ReleaseOutcome outcome = ReleaseOutcome.Ours) => new Story().Held("a", 1, 10, token: 1, outcome: outcome, minHold: 100);
}
