using static RedisLocking.FaultTests.Histories.HistoryBuilder;

namespace RedisLocking.FaultTests.Histories;

/// <summary>Verifies that the checker accepts random valid histories and detects errors that are injected into them.</summary>
public sealed class RandomHistoryTests
{
    private const int LeaseCount = 200;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 50)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Random_valid_history_has_no_violations(int seed)
    {
        var verdict = HistoryChecker.Check(CreateHistory(new Random(seed)));

        verdict.Violations.ShouldBeEmpty();
        verdict.Counts.Grants.ShouldBe(LeaseCount);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Checker_detects_a_late_release(int seed) => CheckCorrupted(seed, (events, random) =>
    {
        // Simulate the next caller acquiring the lock before this release.
        var index = random.Next(LeaseCount - 1);
        var next = events.OfType<Granted>().ElementAt(index + 1);
        return Replace(events, events.OfType<Releasing>().ElementAt(index), releasing => releasing with { At = next.At + Ms(0.01) });
    }).ShouldContain("one holder at a time");

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Checker_detects_a_decreasing_token(int seed) => CheckCorrupted(seed, (events, random) =>
    {
        // Skip the first acquisition, because it has no previous token to be compared with.
        var target = events.OfType<Granted>().ElementAt(random.Next(1, LeaseCount));
        return Replace(events, target, granted => granted with { Token = 0 });
    }).ShouldContain("tokens increase in acquisition order");

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Checker_detects_an_attempt_that_never_completes(int seed) => CheckCorrupted(seed, (events, random) =>
    {
        // Remove the result of an attempt in the first half, so that the history continues long after its wait time.
        var pending = events.OfType<Requested>().ElementAt(random.Next(LeaseCount / 2));
        var otherEvents = events.Where(historyEvent => (historyEvent as AttemptEvent)?.AttemptId != pending.AttemptId);
        return [.. otherEvents, pending with { Wait = Ms(20) }];
    }).ShouldContain("every wait ends");

    private static IEnumerable<string> CheckCorrupted(int seed, Func<IReadOnlyList<HistoryEvent>, Random, IReadOnlyList<HistoryEvent>> corrupt)
    {
        var random = new Random(seed);
        var events = corrupt(CreateHistory(random), random);
        return HistoryChecker.Check(events, new CampaignRules { WaitTolerance = Ms(20) }).Violations.Select(violation => violation.Check);
    }

    private static IReadOnlyList<HistoryEvent> Replace<T>(IReadOnlyList<HistoryEvent> events, T old, Func<T, T> change)
        where T : HistoryEvent => [.. events.Select(historyEvent => ReferenceEquals(historyEvent, old) ? change(old) : historyEvent)];

    // Redis grants the lock to one caller at a time. Each caller requests it beforehand and receives it slightly later.
    private static IReadOnlyList<HistoryEvent> CreateHistory(Random random)
    {
        var builder = new HistoryBuilder();
        var availableAt = 0.0;
        for (var token = 1; token <= LeaseCount; token++)
        {
            var requested = availableAt - (random.NextDouble() * 20) - 1;
            var granted = availableAt + random.NextDouble();
            var received = granted + random.NextDouble();
            var releasing = received + 0.1 + (random.NextDouble() * 5);
            var outcome = random.Next(10) == 0 ? ReleaseOutcome.Unknown : ReleaseOutcome.Ours;
            builder.Held($"p{random.Next(5)}", received, releasing, token, requested, outcome: outcome);
            availableAt = releasing + random.NextDouble();
        }

        return builder.Events;
    }
}
