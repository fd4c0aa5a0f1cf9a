namespace RedisLocking.FaultTests.Histories;

public sealed class NothingLeftTests
{
    [Fact]
    public void Remaining_token_counters_are_not_a_violation() => CheckLeftoverKeys("locks:token", "locks:token:{3f2}").ShouldBeEmpty();

    [Fact]
    public void Leftover_lock_is_reported_with_its_last_lease()
    {
        var violation = CheckLeftoverKeys("locks:{job}").ShouldHaveSingleItem();

        violation.Check.ShouldBe("nothing is left in Redis");
        violation.Message.ShouldBe("locks:{job} was left");
        violation.Excerpt.Select(historyEvent => historyEvent.Process).Distinct().ShouldBe(["b"]);
    }

    [Fact]
    public void Leftover_queue_of_an_unknown_lock_is_a_violation() =>
        CheckLeftoverKeys("locks:{other}:queue").ShouldHaveSingleItem().Excerpt.ShouldBeEmpty();

    private static IReadOnlyList<Violation> CheckLeftoverKeys(params string[] keys) =>
        new HistoryBuilder().Held("a", 0, 10, token: 1).Held("b", 11, 20, token: 2).Check(new CampaignRules { KeysAtEnd = keys }).Violations;
}
