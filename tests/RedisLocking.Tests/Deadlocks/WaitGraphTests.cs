using RedisLocking.Core.Locks.Deadlocks;

namespace RedisLocking.Tests.Deadlocks;

[Tier.Unit]
public sealed class WaitGraphTests
{
    private static readonly TimeSpan Now = TimeSpan.FromSeconds(100);

    [Theory]
    [InlineData(4, false)]
    [InlineData(5, true)]
    public void Wait_is_part_of_a_cycle_only_if_it_was_confirmed_after_the_youngest_wait_started(int confirmed, bool isCycle) =>
        FindVictims(CreateWait(1, "a", "b", confirmed: confirmed), CreateWait(5, "b", "a")).ShouldBe(isCycle ? [5] : []);

    [Fact]
    public void Two_waits_of_the_same_age_have_the_same_victim_in_either_order()
    {
        var first = CreateWait(1, "a", "b", since: 7);
        var second = CreateWait(2, "b", "a", since: 7);

        FindVictims(first, second).ShouldBe([2]);
        FindVictims(second, first).ShouldBe([2]);
    }

    [Fact]
    public void Cycle_that_is_resolved_by_an_older_victim_has_no_second_victim() =>
        FindVictims(CreateWait(1, holds: "catalog", "a"), CreateWait(2, holds: "a", "catalog"), CreateWait(3, holds: "catalog", "a")).ShouldBe([2]);

    [Fact]
    public void Tasks_that_share_a_permit_count_as_one_holder() =>
        FindVictims(CreateWait(1, "smtp", "a", token: 9), CreateWait(2, "smtp", "a", token: 9), CreateWait(3, "a", "smtp", permits: 2)).ShouldBeEmpty();

    [Theory]
    [InlineData(4, false)]
    [InlineData(5, true)]
    public void Older_victim_must_also_be_confirmed_after_the_youngest_wait_started(int confirmed, bool isCycle) =>
        FindVictims(CreateWait(1, "a", "b", confirmed: confirmed, isTry: true), CreateWait(5, "b", "a")).ShouldBe(isCycle ? [1] : []);

    [Fact]
    public void TryAcquire_wait_becomes_the_victim_when_another_wait_in_its_cycle_is_due()
    {
        var cycle = FindCycles(CreateWait(1, "a", "b", rule: VictimRule.Late, isTry: true), CreateWait(2, "b", "a", rule: VictimRule.Late, due: 200))
            .ShouldHaveSingleItem();

        cycle.Victim.Id.Number.ShouldBe(1);
        cycle.Due.TotalSeconds.ShouldBe(200);
        cycle.IsDue(Now).ShouldBeFalse();
    }

    [Theory]
    [InlineData(98, false)]
    [InlineData(99, true)]
    public void Stale_copy_of_a_report_does_not_make_a_cycle_due(int confirmed, bool isDue) =>
        FindCycles(CreateWait(1, "a", "b", rule: VictimRule.Late, confirmed: confirmed), CreateWait(2, "b", "a", rule: VictimRule.Late, due: 100))[0].IsDue(Now)
            .ShouldBe(isDue);

    [Fact]
    public void Victim_that_is_not_due_does_not_hide_a_cycle_that_is_due()
    {
        var cycles = FindCycles(
            CreateWait(1, "catalog", "a", rule: VictimRule.Late),
            CreateWait(2, "a", "catalog", rule: VictimRule.Late, due: 200),
            CreateWait(3, "catalog", "a", rule: VictimRule.Late, due: 100));

        cycles.Single(cycle => cycle.IsDue(Now)).Victim.Id.Number.ShouldBe(3);
    }

    [Fact]
    public void Wait_of_a_provider_with_QuickVictim_is_chosen_as_the_victim_immediately()
    {
        var cycle = FindCycles(CreateWait(1, "a", "b", due: 300), CreateWait(2, "b", "a", rule: VictimRule.Late, isTry: true, due: 200)).ShouldHaveSingleItem();

        cycle.Victim.Id.Number.ShouldBe(1);
        cycle.IsDue(Now).ShouldBeTrue();
    }

    [Fact]
    public void Victims_in_random_graphs_are_necessary_and_sufficient_for_all_other_waits_to_finish()
    {
        var random = new Random(34);
        var victimCount = 0;
        for (var round = 0; round < 500; round++)
        {
            var waits = Enumerable.Range(1, 8).Select(id => CreateRandomWait(random, id)).ToArray();
            random.Shuffle(waits);

            var victims = WaitGraph.FindCycles(waits, Now).Select(cycle => cycle.Victim).ToList();

            FindUnfinished([.. waits.Except(victims)]).ShouldBeEmpty();
            foreach (var victim in victims)
                FindUnfinished([.. waits.Except(victims), victim]).ShouldContain(victim);
            victimCount += victims.Count;
        }

        victimCount.ShouldBeGreaterThan(100);
    }

    private static WaitRecord CreateRandomWait(Random random, int id)
    {
        var wanted = random.Next(6);
        var held = random.Next(6);
        var rule = random.Next(2) == 0 ? VictimRule.Late : VictimRule.Quick;
        var isTry = random.Next(2) == 0;
        var due = random.Next(10, 20);
        return CreateWait(id, $"lock:{held}", $"lock:{wanted}", permits: 1 + (wanted % 2), rule: rule, isTry: isTry, due: due);
    }

    // Returns the waits that remain after each caller that can acquire its lock has done so and finished.
    private static List<WaitRecord> FindUnfinished(List<WaitRecord> waits)
    {
        while (waits.Find(CanAcquire) is { } finished)
            waits.Remove(finished);

        return waits;

        bool CanAcquire(WaitRecord wait)
        {
            var holderCount = waits.Count(other => other.HeldLeases[0].Name == wait.Name);
            return holderCount < wait.Permits;
        }
    }

    private static List<WaitCycle> FindCycles(params WaitRecord[] waits) => WaitGraph.FindCycles(waits, Now);

    private static long[] FindVictims(params WaitRecord[] waits) => [.. FindCycles(waits).Select(cycle => cycle.Victim.Id.Number)];

    /// <summary>
    /// Creates the wait of a caller that holds one lock and wants another. Times are in seconds. By default, the ID is also the start time and the
    /// fencing token, so a greater ID is a younger wait.
    /// </summary>
    private static WaitRecord CreateWait(
        int id, string holds, string wants, int? since = null, int confirmed = 100, int permits = 1, int? token = null,
        VictimRule rule = VictimRule.Quick, bool isTry = false, int? due = null)
    => new()
    {
        Id = ("provider", id),
        Name = wants,
        Permits = permits,
        Rule = rule,
        IsPreferredVictim = isTry,
        Due = due * TimeSpan.FromSeconds(1),
        HeldLeases = [(holds, token ?? id)],
        Since = TimeSpan.FromSeconds(since ?? id),
        Confirmed = TimeSpan.FromSeconds(confirmed),
    };
}
