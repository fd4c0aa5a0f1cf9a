using RedisLocking.Core.Locks.Elections;

namespace RedisLocking.Tests.Elections;

[Tier.Unit]
public sealed class LeadershipSequenceTests
{
    private readonly LeadershipSequence _sequence = new();

    [Fact]
    public void First_observation_is_always_reported()
    {
        new LeadershipSequence().Update(null).ShouldBe(new LeadershipChange(null, null));
        new LeadershipSequence().Update(CreateLeader(7)).ShouldBe(new LeadershipChange(CreateLeader(7).Leader, null));
    }

    [Fact]
    public void Unchanged_observation_is_not_reported()
    {
        _sequence.Update(CreateLeader(7));
        _sequence.Update(CreateLeader(7)).ShouldBeNull();
        _sequence.Update(null).ShouldNotBeNull();
        _sequence.Update(null).ShouldBeNull();
    }

    [Fact]
    public void New_value_of_the_same_leader_is_reported() => GetChanges(CreateLeader(7), CreateLeader(7, "ready", 2)).ShouldBe(["7", "7 ready"]);

    [Fact]
    public void Same_value_proclaimed_again_is_not_reported() => GetChanges(CreateLeader(7), CreateLeader(7, "", 2)).ShouldBe(["7"]);

    [Fact]
    public void Superseded_leader_is_reported_as_no_leader() =>
        GetChanges(CreateLeader(7), CreateLeader(9), CreateLeader(7), CreateLeader(7)).ShouldBe(["7", "9", "-"]);

    [Fact]
    public void Superseded_leader_is_not_reported_while_there_is_no_leader() => GetChanges(CreateLeader(9), null, CreateLeader(7)).ShouldBe(["9", "-"]);

    [Fact]
    public void Older_value_of_the_same_leader_is_not_reported() =>
        GetChanges(CreateLeader(7, "a", 2), CreateLeader(7, "b", 3), CreateLeader(7, "a", 2)).ShouldBe(["7 a", "7 b"]);

    [Fact]
    public void Same_leader_is_reported_again_after_a_period_without_a_leader() => GetChanges(CreateLeader(7), null, CreateLeader(7)).ShouldBe(["7", "-", "7"]);

    [Fact]
    public void Each_change_includes_the_previously_reported_leader()
    {
        _sequence.Update(CreateLeader(7));
        _sequence.Update(CreateLeader(9))!.Previous.ShouldBe(CreateLeader(7).Leader);
        _sequence.Update(null)!.Previous.ShouldBe(CreateLeader(9).Leader);
        _sequence.Update(CreateLeader(11))!.Previous.ShouldBeNull();
    }

    // After failovers, states can be observed in any order. The reported leader must never be older than one that was already reported.
    [Fact]
    public void Observations_in_any_order_never_report_an_older_leader()
    {
        var random = new Random(20261122);
        for (var run = 0; run < 1_000; run++)
        {
            var sequence = new LeadershipSequence();
            var newestToken = 0L;
            LeaderInfo? last = null;
            var isFirst = true;
            for (var step = 0; step < 30; step++)
            {
                var hasLeader = random.Next(4) != 0;
                var observation = hasLeader ? CreateLeader(token: random.Next(1, 6), value: $"{random.Next(3)}", revision: random.Next(1, 4)) : null;
                var change = sequence.Update(observation);
                if (change is null)
                    continue;

                change.Previous.ShouldBe(last);
                (isFirst || change.Leader != last).ShouldBeTrue();
                isFirst = false;
                last = change.Leader;
                if (last is null)
                    continue;
                last.FencingToken.Value.ShouldBeGreaterThanOrEqualTo(newestToken);
                newestToken = last.FencingToken.Value;
            }
        }
    }

    private static Proclamation CreateLeader(long token, string value = "", long revision = 1) =>
        new(new LeaderInfo(value, new FencingToken(token), DateTimeOffset.UnixEpoch), revision);

    /// <summary>Returns each reported change as the leader's token and value, such as "7 ready", or as "-" if there's no leader.</summary>
    private IEnumerable<string> GetChanges(params Proclamation?[] observations) =>
        [.. observations
            .Select(_sequence.Update)
            .OfType<LeadershipChange>()
            .Select(change => change.Leader is { } leader ? $"{leader.FencingToken} {leader.Value}".TrimEnd() : "-")];
}
