using static RedisLocking.FaultTests.Histories.HistoryBuilder;

namespace RedisLocking.FaultTests.Histories;

public sealed class FencedRegisterTests
{
    [Fact]
    public void Writes_with_increasing_or_equal_tokens_are_not_a_violation() =>
        new HistoryBuilder()
            .Writes("a", sent: 0, token: 1, WriteOutcome.Accepted)
            .Writes("a", sent: 5, token: 1, WriteOutcome.Accepted)
            .Writes("b", sent: 10, token: 2, WriteOutcome.Accepted)
            .Check().IsClean.ShouldBeTrue();

    [Fact]
    public void Accepted_stale_write_is_a_violation()
    {
        var violation = new HistoryBuilder()
            .Writes("b", sent: 0, token: 2, WriteOutcome.Accepted)
            .Writes("a", sent: 10, token: 1, WriteOutcome.Accepted)
            .SingleViolation();

        violation.Check.ShouldBe("the fenced register never goes back");
        violation.Message.ShouldBe("job accepted token 1 after 2");
        violation.Excerpt.Count.ShouldBe(2);
    }

    [Fact]
    public void Rejected_stale_write_is_not_a_violation() =>
        new HistoryBuilder()
            .Writes("b", sent: 0, token: 2, WriteOutcome.Accepted)
            .Writes("a", sent: 10, token: 1, WriteOutcome.Rejected)
            .Check().IsClean.ShouldBeTrue();

    [Fact]
    public void Writes_with_an_unknown_outcome_are_ignored() =>
        new HistoryBuilder()
            .Writes("c", sent: 0, token: 3, WriteOutcome.Unknown)
            .Writes("b", sent: 5, token: 2, WriteOutcome.Accepted)
            .Writes("a", sent: 10, token: 1, WriteOutcome.Unknown)
            .Check().IsClean.ShouldBeTrue();

    [Fact]
    public void Concurrent_writes_can_be_accepted_in_either_order() =>
        new HistoryBuilder()
            .Writes("b", sent: 0, token: 2, WriteOutcome.Accepted)
            .Writes("a", sent: 0.5, token: 1, WriteOutcome.Accepted)
            .Check().IsClean.ShouldBeTrue();

    [Fact]
    public void Registers_of_different_locks_are_independent() =>
        new HistoryBuilder().Writes("b", sent: 0, token: 2, WriteOutcome.Accepted).Writes("a", sent: 10, token: 1, WriteOutcome.Accepted, lockName: "other")
            .Check().IsClean.ShouldBeTrue();

    [Fact]
    public void Rejected_write_by_the_current_holder_is_a_violation()
    {
        var violation = new HistoryBuilder().Held("a", 0, 10, token: 1).Writes("a", sent: 5, token: 1, WriteOutcome.Rejected).SingleViolation();

        violation.Check.ShouldBe("a holder can write");
        violation.Message.ShouldBe("a held job with token 1, and its write was rejected");
    }

    [Fact]
    public void Rejected_write_by_a_holder_is_allowed_in_a_fault_window()
    {
        var rules = new CampaignRules { Windows = [new FaultWindow(Ms(3), Ms(8), "a failover")] };

        new HistoryBuilder().Held("a", 0, 10, token: 1).Writes("a", sent: 5, token: 1, WriteOutcome.Rejected).Check(rules).IsClean.ShouldBeTrue();
    }

    [Fact]
    public void Rejected_write_that_completed_after_the_lease_is_not_a_violation() =>
        new HistoryBuilder().Held("a", 0, 10, token: 1).Writes("a", sent: 9.5, token: 1, WriteOutcome.Rejected).Check().IsClean.ShouldBeTrue();
}
