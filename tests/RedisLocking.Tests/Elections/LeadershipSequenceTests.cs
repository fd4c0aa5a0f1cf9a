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
        new LeadershipSequence().Update(Leader(7)).ShouldBe(new LeadershipChange(Leader(7).Leader, null));
    }

    [Fact]
    public void Unchanged_observation_is_not_reported()
    {
        _sequence.Update(Leader(7));
        _sequence.Update(Leader(7)).ShouldBeNull();
        _sequence.Update(null).ShouldNotBeNull();
        _sequence.Update(null).ShouldBeNull();
    }

    [Fact]
    public void New_value_of_the_same_leader_is_reported() => GetChanges(Leader(7), Leader(7, "ready", 2)).ShouldBe(["7", "7 ready"]);

    [Fact]
    public void Same_value_proclaimed_again_is_not_reported() => GetChanges(Leader(7), Leader(7, "", 2)).ShouldBe(["7"]);

    [Fact]
    public void Superseded_leader_is_reported_as_no_leader() => GetChanges(Leader(7), Leader(9), Leader(7), Leader(7)).ShouldBe(["7", "9", "-"]);

    [Fact]
    public void Superseded_leader_is_not_reported_while_there_is_no_leader() => GetChanges(Leader(9), null, Leader(7)).ShouldBe(["9", "-"]);

    [Fact]
    public void Older_value_of_the_same_leader_is_not_reported() => GetChanges(Leader(7, "a", 2), Leader(7, "b", 3), Leader(7, "a", 2)).ShouldBe(["7 a", "7 b"]);

    [Fact]
    public void Same_leader_is_reported_again_after_a_period_without_a_leader() => GetChanges(Leader(7), null, Leader(7)).ShouldBe(["7", "-", "7"]);

    [Fact]
    public void Each_change_includes_the_previously_reported_leader()
    {
        _sequence.Update(Leader(7));
        _sequence.Update(Leader(9))!.Previous.ShouldBe(Leader(7).Leader);
        _sequence.Update(null)!.Previous.ShouldBe(Leader(9).Leader);
        _sequence.Update(Leader(11))!.Previous.ShouldBeNull();
    }

    // After failovers, states can be observed in any order. The reported leader must never be older than one that was already reported.
    [Fact]
    public void Observations_in_any_order_never_report_an_older_leader()
    {
        var random = new Random(20261122);
        for (var run = 0; run < 1_000; run++)
        {
            var sequence = new LeadershipSequence();
            var newest = (Token: 0L, Revision: 0L);
            LeaderInfo? last = null;
            var first = true;
            for (var step = 0; step < 30; step++)
            {
                var seen = random.Next(4) == 0 ? null : Leader(random.Next(1, 6), $"{random.Next(3)}", random.Next(1, 4));
                if (sequence.Update(seen) is not { } change)
                    continue;

                change.Previous.ShouldBe(last);
                (first || change.Leader != last).ShouldBeTrue();
                first = false;
                last = change.Leader;
                if (last is null)
                    continue;
                last.FencingToken.Value.ShouldBeGreaterThanOrEqualTo(newest.Token);
                newest = (last.FencingToken.Value, 0);
            }
        }
    }

    private static Proclamation Leader(long token, string value = "", long revision = 1) =>
        new(new LeaderInfo(value, new FencingToken(token), DateTimeOffset.UnixEpoch), revision);

    private IEnumerable<string> GetChanges(params Proclamation?[] observations) =>
        [.. observations.Select(_sequence.Update).OfType<LeadershipChange>()
            .Select(change => change.Leader is { } leader ? $"{leader.FencingToken} {leader.Value}".TrimEnd() : "-")];
}
