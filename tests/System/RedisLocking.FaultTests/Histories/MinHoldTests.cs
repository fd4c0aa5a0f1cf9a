using static RedisLocking.FaultTests.Histories.HistoryBuilder;

namespace RedisLocking.FaultTests.Histories;

public sealed class MinHoldTests
{
    [Fact]
    public void Acquisition_within_the_MinHold_of_a_released_lease_is_a_violation() =>
        CreateReleased().Held("b", 50, 60, token: 2).SingleViolation().Message.ShouldBe("b got job before the MinHold of a had passed");

    [Fact]
    public void MinHold_is_measured_from_the_request() =>
        new HistoryBuilder().Held("a", 80, 90, token: 1, requestedAt: 0, minHold: 100).Held("b", 100, 110, token: 2).Check().IsClean.ShouldBeTrue();

    [Fact]
    public void MinHold_is_not_checked_after_a_release_with_an_unknown_outcome() =>
        CreateReleased(ReleaseOutcome.Unknown).Held("b", 50, 60, token: 2).Check().IsClean.ShouldBeTrue();

    [Fact]
    public void MinHold_is_not_checked_after_a_fault_that_loses_the_lock() =>
        CreateReleased().Held("b", 50, 60, token: 2).Check(new CampaignRules { Windows = [new FaultWindow(Ms(30), Ms(40), "deleted")] }).IsClean.ShouldBeTrue();

    [Fact]
    public void MinHold_of_a_reader_excludes_writers_but_not_readers()
    {
        static HistoryBuilder CreateHistory(HeldAs next) =>
            new HistoryBuilder().Held("a", 1, 10, token: 1, @as: HeldAs.Reader, minHold: 100).Held("b", 50, 60, token: 2, @as: next);

        CreateHistory(HeldAs.Reader).Check().IsClean.ShouldBeTrue();
        CreateHistory(HeldAs.Writer).SingleViolation().Check.ShouldBe("a released lock stays taken for its MinHold");
    }

    private static HistoryBuilder CreateReleased(ReleaseOutcome outcome = ReleaseOutcome.Ours) =>
        new HistoryBuilder().Held("a", 1, 10, token: 1, outcome: outcome, minHold: 100);
}
