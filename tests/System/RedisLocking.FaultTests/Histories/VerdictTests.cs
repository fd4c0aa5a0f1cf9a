using static RedisLocking.FaultTests.Histories.HistoryBuilder;

namespace RedisLocking.FaultTests.Histories;

public sealed class VerdictTests
{
    [Fact]
    public void Verdict_counts_all_event_types() =>
        new HistoryBuilder()
            .Held("a", 0, 10, token: 1)
            .Held("a", 11, 20, token: 2, outcome: ReleaseOutcome.Unknown)
            .Attempt("b", at: 0, wait: 0, attemptId => new Rejected(Ms(2), "b", attemptId))
            .Attempt("b", at: 3, wait: 0, attemptId => new Unavailable(Ms(4), "b", attemptId))
            .Granted("c", 30, token: 3, attemptId => new Lost(Ms(31), "c", attemptId))
            .Writes("a", 5, 1, WriteOutcome.Accepted)
            .Then(new Fault(Ms(3), "redis", "SIGKILL", Ms(3)))
            .Check().ToString().ShouldBe(
                "5 attempts, 3 grants, 1 rejected, 1 unavailable, 1 lost; releases: 1 Ours, 1 Unknown; writes: 1 Accepted; " +
                "faults: 1 SIGKILL; 0 documented double holds");

    [Fact]
    public void Violation_lists_its_events_in_chronological_order()
    {
        var lines = new HistoryBuilder().Held("a", 0, 10, token: 1).Held("b", 9, 20, token: 2).Then(new Fault(Ms(8), "redis", "failover", Ms(12)))
            .SingleViolation().ToString().Split(Environment.NewLine);

        lines[0].ShouldBe("one holder at a time: a and b held job concurrently, and no fault explains it");
        lines[1].ShouldBe("        -1.000 ms  a: started attempt 1 for job as mutex, timeout 1000 ms");
        lines.ShouldContain("         8.000 ms  redis: fault failover, until 12.000 ms");
        lines[^1].ShouldBe("        21.000 ms  b: released 2: Ours");
    }

    [Fact]
    public void Event_includes_the_server_time_if_it_is_known() =>
        (new Exited(Ms(1), "a") { ServerTime = DateTimeOffset.UnixEpoch }).ToString().ShouldBe("       1.000 ms  a: ended (Redis 00:00:00.000000)");

    [Fact]
    public void Inconsistent_history_throws()
    {
        // A result without a request.
        Should.Throw<InvalidDataException>(() => new HistoryBuilder().Then(new Rejected(Ms(1), "a", 1)).Check());

        // A lease event without an acquisition.
        Should.Throw<InvalidDataException>(() => new HistoryBuilder().Attempt("a", at: 0, wait: 0, attemptId => new StillHeld(Ms(1), "a", attemptId)).Check());

        // Two results for one attempt.
        Should.Throw<InvalidDataException>(() => new HistoryBuilder()
            .Attempt("a", at: 0, wait: 0, attemptId => new Rejected(Ms(1), "a", attemptId), attemptId => new Rejected(Ms(2), "a", attemptId))
            .Check());

        // Two requests with the same attempt ID.
        Should.Throw<InvalidDataException>(() => new HistoryBuilder()
            .Attempt("a", at: 0, wait: 0, attemptId => new Requested(Ms(1), "a", attemptId, "job", HeldAs.Mutex, Ms(0)))
            .Check());
    }
}
