using RedisLocking.Deadlocks;

namespace RedisLocking.Tests.Deadlocks;

public sealed class WaitGraphTests
{
    [Theory]
    [InlineData(4, false)]
    [InlineData(5, true)]
    public void A_wait_counts_only_if_it_was_confirmed_after_the_youngest_began(int confirmed, bool counts) =>
        Victims(Wait(1, "a", "b", confirmed: confirmed), Wait(5, "b", "a")).ShouldBe(counts ? [5] : []);

    [Fact]
    public void Two_waits_of_the_same_age_have_the_same_victim_in_either_order()
    {
        var (first, second) = (Wait(1, "a", "b", since: 7), Wait(2, "b", "a", since: 7));

        Victims(first, second).ShouldBe([2]);
        Victims(second, first).ShouldBe([2]);
    }

    [Fact]
    public void A_cycle_that_an_older_victim_ends_has_no_second_one() =>
        Victims(Wait(1, holds: "catalog", "a"), Wait(2, holds: "a", "catalog"), Wait(3, holds: "catalog", "a")).ShouldBe([2]);

    [Fact]
    public void Tasks_that_share_a_permit_are_one_holder() =>
        Victims(Wait(1, "smtp", "a", token: 9), Wait(2, "smtp", "a", token: 9), Wait(3, "a", "smtp", permits: 2)).ShouldBeEmpty();

    [Fact]
    public void In_random_graphs_all_others_can_finish_and_no_victim_could()
    {
        var (random, victims) = (new Random(34), 0);
        for (var round = 0; round < 500; round++)
        {
            var waits = Enumerable.Range(1, 8).Select(id => (id, Wanted: random.Next(6)))
                .Select(one => Wait(one.id, $"lock:{random.Next(6)}", $"lock:{one.Wanted}", permits: 1 + (one.Wanted % 2))).ToArray();
            random.Shuffle(waits);

            var chosen = WaitGraph.FindCycles(waits).Select(cycle => cycle[0]).ToList();

            Unfinished([.. waits.Except(chosen)]).ShouldBeEmpty();
            chosen.ForEach(victim => Unfinished([.. waits.Except(chosen), victim]).ShouldContain(victim));
            victims += chosen.Count;
        }

        victims.ShouldBeGreaterThan(100);
    }

    // Lets one caller after the other get its lock and finish.
    private static List<WaitRecord> Unfinished(List<WaitRecord> waits)
    {
        while (waits.Find(wait => waits.Count(other => other.Holds[0].Name == wait.Name) < wait.Permits) is { } finished)
            waits.Remove(finished);
        return waits;
    }

    private static long[] Victims(params WaitRecord[] waits) => [.. WaitGraph.FindCycles(waits).Select(cycle => cycle[0].Id.Number)];

    private static WaitRecord Wait(int id, string holds, string wants, int? since = null, int confirmed = 100, int permits = 1, int? token = null) => new()
    {
        Id = ("provider", id),
        Name = wants,
        Permits = permits,
        Holds = [(holds, token ?? id)],
        Since = TimeSpan.FromSeconds(since ?? id),
        Confirmed = TimeSpan.FromSeconds(confirmed),
    };
}
