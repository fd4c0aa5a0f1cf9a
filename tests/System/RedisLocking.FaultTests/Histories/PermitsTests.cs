using static RedisLocking.FaultTests.Histories.HistoryBuilder;

namespace RedisLocking.FaultTests.Histories;

public sealed class PermitsTests
{
    private static readonly HeldAs OneOfTwo = HeldAs.OnePermitOf(2);

    [Fact]
    public void Holders_up_to_the_permit_count_are_not_a_violation() =>
        CreateTwoHolders().Held("c", 10, 12, token: 3, @as: OneOfTwo).Check().IsClean.ShouldBeTrue();

    [Fact]
    public void Exceeding_the_permit_count_is_reported_with_all_holders()
    {
        var violation = CreateTwoHolders().Held("c", 9, 12, token: 3, @as: OneOfTwo).SingleViolation();

        violation.Check.ShouldBe("permits never above n");
        violation.Message.ShouldBe("3 held job concurrently, each as one permit of 2");
        violation.Excerpt.Select(historyEvent => historyEvent.Process).Distinct().ShouldBe(["a", "b", "c"]);
    }

    [Fact]
    public void Exceeding_the_permit_count_is_allowed_in_a_fault_window()
    {
        var rules = new CampaignRules { Windows = [new FaultWindow(Ms(8), Ms(20), "a failover")] };

        var verdict = CreateTwoHolders().Held("c", 9, 12, token: 3, @as: OneOfTwo).Check(rules);

        verdict.Violations.ShouldBeEmpty();
        verdict.Counts.DocumentedDoubleHolds.ShouldBe(1);
    }

    [Fact]
    public void Larger_permit_count_applies_while_the_count_changes() =>
        CreateTwoHolders().Held("c", 9, 12, token: 3, @as: HeldAs.OnePermitOf(3)).Check().IsClean.ShouldBeTrue();

    private static HistoryBuilder CreateTwoHolders() =>
        new HistoryBuilder().Held("a", 0, 10, token: 1, @as: OneOfTwo).Held("b", 2, 10, token: 2, @as: OneOfTwo);
}
