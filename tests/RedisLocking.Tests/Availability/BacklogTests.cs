using RedisLocking.Availability;

namespace RedisLocking.Tests.Availability;

/// <summary>Compares the searches of a backlog with a scan of all of its calls.</summary>
[Tier.Unit]
public sealed class BacklogTests
{
    private static readonly TimeSpan Now = TimeSpan.Zero;

    private readonly Backlog _backlog = new();
    private int _neededQueryCount;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Probe_is_the_needed_call_with_the_highest_priority_the_fewest_failures_and_the_most_time(int seed)
    {
        AddCalls(new Random(seed));
        var expected = _backlog.GetSendable(Now)
            .Where(held => held.IsNeeded)
            .OrderBy(held => (held.Call.Priority, held.Call.FailureCount, -held.Call.Deadline))
            .ToArray();

        foreach (var held in expected)
        {
            _backlog.FindProbe(Now).ShouldBeSameAs(held);
            held.Resume(isAdmitted: true);
        }

        _backlog.FindProbe(Now).ShouldBeNull();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Limited_searches_find_every_unneeded_call_once(int seed)
    {
        const int Searches = 30;
        const int CallsPerSearch = 10;
        AddCalls(new Random(seed));

        var found = Enumerable.Range(0, Searches).SelectMany(_ => _backlog.FindUnneeded(CallsPerSearch, Now)).ToArray();

        _neededQueryCount.ShouldBe(Searches * CallsPerSearch);
        found.ShouldBe(_backlog.GetSendable(Now).Where(held => !held.IsNeeded), ignoreOrder: true);
    }

    private void AddCalls(Random random)
    {
        var outage = new ServerOutage();
        for (var index = 0; index < 300; index++)
        {
            var call = new GatedCall(TimeSpan.FromSeconds(random.Next(5)))
            {
                Priority = (CallPriority)random.Next(4),
                FailureCount = random.Next(3),
                IsNeeded = random.Next(4) == 0 ? () => false : CountNeededQuery,
            };
            _backlog.Add(new HeldCall(call, outage, Now));
        }
    }

    private bool CountNeededQuery()
    {
        _neededQueryCount++;
        return true;
    }
}
