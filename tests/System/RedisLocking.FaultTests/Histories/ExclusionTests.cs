using static RedisLocking.FaultTests.Histories.HistoryBuilder;

namespace RedisLocking.FaultTests.Histories;

public sealed class ExclusionTests
{
    private static readonly CampaignRules Failover = new() { Windows = [new FaultWindow(Ms(5), Ms(100), "a failover lost the grant")] };

    [Fact]
    public void Sequential_holders_are_not_a_violation()
    {
        var verdict = new HistoryBuilder().Held("a", 0, 10, token: 1).Held("b", 10, 20, token: 2).Check();

        verdict.Violations.ShouldBeEmpty();
        verdict.Counts.Grants.ShouldBe(2);
    }

    [Fact]
    public void Overlapping_holders_without_a_fault_are_a_violation_even_with_distinct_tokens()
    {
        var violation = new HistoryBuilder().Held("a", 0, 10, token: 1).Held("b", 9, 20, token: 2).SingleViolation();

        violation.Check.ShouldBe("one holder at a time");
        violation.Message.ShouldBe("a and b held job concurrently, and no fault explains it");

        // Each of the two leases has four events: Requested, Granted, Releasing and Released.
        violation.Excerpt.Count.ShouldBe(8);
    }

    [Fact]
    public void Overlapping_holders_with_increasing_tokens_are_allowed_in_a_fault_window()
    {
        var verdict = new HistoryBuilder().Held("a", 0, 10, token: 1).Held("b", 9, 20, token: 2).Check(Failover);

        verdict.Violations.ShouldBeEmpty();
        verdict.Counts.DocumentedDoubleHolds.ShouldBe(1);
    }

    [Fact]
    public void Overlap_that_outlasts_a_fault_window_is_a_violation() =>
        new HistoryBuilder().Held("a", 0, 120, token: 1).Held("b", 50, 130, token: 2).SingleViolation(Failover).Message.ShouldEndWith("no fault explains it");

    [Fact]
    public void Overlap_can_span_adjacent_fault_windows()
    {
        var twoWindows = Failover with { Windows = [new FaultWindow(Ms(90), Ms(140), "another one"), .. Failover.Windows] };

        new HistoryBuilder().Held("a", 0, 120, token: 1).Held("b", 50, 130, token: 2).Check(twoWindows).Counts.DocumentedDoubleHolds.ShouldBe(1);
    }

    [Fact]
    public void Overlapping_holders_with_the_same_token_are_a_violation_even_in_a_fault_window() =>
        new HistoryBuilder().Held("a", 0, 10, token: 1).Held("b", 9, 20, token: 1).Check(Failover).Violations
            .ShouldContain(violation => violation.Message == "a and b held job concurrently, with one token for both");

    [Fact]
    public void Later_holder_with_a_lower_token_is_a_violation_even_in_a_fault_window() =>
        new HistoryBuilder().Held("a", 0, 20, token: 2).Held("b", 9, 30, token: 1, requestedAt: 8).Check(Failover).Violations
            .ShouldContain(violation => violation.Message == "a and b held job concurrently, and the later grant has the smaller token");

    [Fact]
    public void Lease_that_is_received_later_can_have_been_granted_first()
    {
        // Both requests were sent before either reply arrived, so only the fencing tokens show which lease was granted first.
        var verdict = new HistoryBuilder().Held("a", 7, 20, token: 2, requestedAt: 0).Held("b", 9, 30, token: 1, requestedAt: 0).Check(Failover);

        verdict.Violations.ShouldBeEmpty();
        verdict.Counts.DocumentedDoubleHolds.ShouldBe(1);
    }

    [Fact]
    public void NotBefore_establishes_which_lease_was_granted_later() =>
        new HistoryBuilder().Held("a", 7, 20, token: 2, requestedAt: 0).Held("b", 9, 30, token: 1, requestedAt: 0, notBefore: 8).Check(Failover).Violations
            .ShouldContain(violation => violation.Message.EndsWith("the later grant has the smaller token"));

    [Fact]
    public void Lease_that_was_lost_before_it_was_received_overlaps_nothing() =>
        new HistoryBuilder()
            .Held("b", 40, 50, token: 2)
            .Granted("a", 45, token: 1, attemptId => new Lost(Ms(45), "a", attemptId))
            .Check().Violations.ShouldAllBe(violation => violation.Check != "one holder at a time");

    [Fact]
    public void Acquisition_after_a_release_with_an_unknown_outcome_is_not_a_violation() =>
        new HistoryBuilder().Held("a", 0, 10, token: 1, outcome: ReleaseOutcome.Unknown).Held("b", 11, 20, token: 2).Check().IsClean.ShouldBeTrue();

    [Fact]
    public void Attempt_with_an_unknown_outcome_is_not_treated_as_a_holder() =>
        new HistoryBuilder()
            .Attempt("a", at: 0, wait: 0, attemptId => new Unavailable(Ms(5), "a", attemptId))
            .Held("b", 3, 20, token: 2)
            .Check().IsClean.ShouldBeTrue();

    [Fact]
    public void Acquisition_after_a_lost_lease_is_not_a_violation() =>
        new HistoryBuilder()
            .Granted("a", 0, token: 1, attemptId => new StillHeld(Ms(5), "a", attemptId), attemptId => new Lost(Ms(8), "a", attemptId))
            .Held("b", 9, 20, token: 2)
            .Check().IsClean.ShouldBeTrue();

    [Fact]
    public void Holder_that_is_notified_of_a_loss_too_late_is_a_violation() =>
        new HistoryBuilder()
            .Granted("a", 0, token: 1, attemptId => new StillHeld(Ms(12), "a", attemptId), attemptId => new Lost(Ms(13), "a", attemptId))
            .Held("b", 10, 20, token: 2)
            .SingleViolation().Check.ShouldBe("one holder at a time");

    [Fact]
    public void Lease_is_held_until_its_deadline_unless_it_is_lost_or_released_or_the_process_exits()
    {
        Func<int, HistoryEvent> heldUntil100 = attemptId => new StillHeld(Ms(1), "a", attemptId) { Until = Ms(100) };

        new HistoryBuilder().Granted("a", 0, token: 1, heldUntil100).Held("b", 50, 60, token: 2).Check().IsClean.ShouldBeFalse();
        new HistoryBuilder().Granted("a", 0, token: 1, heldUntil100, _ => new Exited(Ms(20), "a")).Held("b", 50, 60, token: 2).Check().IsClean.ShouldBeTrue();
        new HistoryBuilder().Granted("a", 0, token: 1, heldUntil100, attemptId => new Lost(Ms(20), "a", attemptId)).Held("b", 50, 60, token: 2)
            .Check().IsClean.ShouldBeTrue();
        new HistoryBuilder().Granted("a", 0, token: 1, heldUntil100, attemptId => new Releasing(Ms(20), "a", attemptId)).Held("b", 50, 60, token: 2)
            .Check().IsClean.ShouldBeTrue();
    }

    [Fact]
    public void Overlapping_readers_are_not_a_violation() =>
        new HistoryBuilder().Held("a", 0, 10, token: 1, @as: HeldAs.Reader).Held("b", 2, 12, token: 2, @as: HeldAs.Reader).Check().IsClean.ShouldBeTrue();

    [Fact]
    public void Writer_overlapping_a_reader_is_a_violation_in_either_order()
    {
        new HistoryBuilder().Held("a", 0, 10, token: 1, @as: HeldAs.Reader).Held("b", 2, 12, token: 2, @as: HeldAs.Writer)
            .SingleViolation().Check.ShouldBe("one holder at a time");
        new HistoryBuilder().Held("a", 0, 10, token: 1, @as: HeldAs.Writer).Held("b", 2, 12, token: 2, @as: HeldAs.Reader)
            .SingleViolation().Check.ShouldBe("one holder at a time");
    }

    [Fact]
    public void Holders_of_different_locks_do_not_conflict() =>
        new HistoryBuilder().Held("a", 0, 10, token: 1, lockName: "one").Held("b", 2, 12, token: 1, lockName: "two").Check().IsClean.ShouldBeTrue();
}
