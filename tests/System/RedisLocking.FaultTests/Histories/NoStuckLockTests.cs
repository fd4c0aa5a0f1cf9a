using static RedisLocking.FaultTests.Histories.HistoryBuilder;

namespace RedisLocking.FaultTests.Histories;

public sealed class NoStuckLockTests
{
    [Fact]
    public void Stuck_lock_is_reported_with_its_attempts()
    {
        var violation = CreateProbe().Then(new Unavailable(Ms(5), "a", AttemptId: 1)).Then(new Stuck(Ms(900), "a", "probe-1")).SingleViolation();

        violation.Message.ShouldBe("probe-1 stayed in Redis without a holder");

        // The excerpt contains the request, its result and the Stuck event.
        violation.Excerpt.Count.ShouldBe(3);
    }

    [Fact]
    public void Lock_left_by_a_graceful_close_is_reported_with_the_close_event() =>
        CreateStuckAfter(new Closed(Ms(60), "a", StartedAt: Ms(10))).SingleViolation().Excerpt.OfType<Closed>().ShouldHaveSingleItem();

    [Fact]
    public void Provider_close_that_might_have_timed_out_can_leave_a_lock() =>
        CreateStuckAfter(new Closed(Ms(1010), "a", StartedAt: Ms(10))).Check().IsClean.ShouldBeTrue();

    [Fact]
    public void Slow_close_in_another_process_or_before_the_first_attempt_does_not_excuse_a_stuck_lock()
    {
        CreateStuckAfter(new Closed(Ms(2010), "b", StartedAt: Ms(10))).SingleViolation().Check.ShouldBe("no lock is stuck");
        CreateStuckAfter(new Closed(Ms(-10), "a", StartedAt: Ms(-2010))).SingleViolation().Check.ShouldBe("no lock is stuck");
    }

    [Fact]
    public void Rejecting_the_only_caller_of_a_lock_is_a_violation() =>
        CreateProbe().Then(new Rejected(Ms(5), "a", AttemptId: 1)).SingleViolation().Check.ShouldBe("no lock is stuck");

    [Fact]
    public void Unavailable_result_for_the_only_caller_is_not_a_violation() =>
        CreateProbe().Then(new Unavailable(Ms(5), "a", AttemptId: 1)).Check().IsClean.ShouldBeTrue();

    [Fact]
    public void Rejections_without_a_holder_are_a_violation_only_beyond_the_tolerance()
    {
        CreateRejections(apart: 29_000).Check().IsClean.ShouldBeTrue();
        CreateRejections(apart: 31_000).SingleViolation().Message.ShouldBe("job was busy for more than 30 s without a holder");
    }

    [Fact]
    public void Rejections_with_a_holder_in_between_are_not_a_violation() =>
        CreateRejections(apart: 31_000).Held("b", 500, 510, token: 1).Check().IsClean.ShouldBeTrue();

    [Fact]
    public void Rejections_during_consecutive_failovers_are_not_a_violation() =>
        CreateRejections(apart: 60_000).Then(CreateFailover(1_000, 20_000)).Then(CreateFailover(21_500, 40_000)).Check().IsClean.ShouldBeTrue();

    [Theory]
    [InlineData(-90_000, -1_000)]
    [InlineData(-90_000, 29_000)]
    [InlineData(15_000, 44_000)]
    [InlineData(31_000, 150_000)]
    public void Lock_that_is_stuck_beyond_the_tolerance_outside_a_failover_is_a_violation(int from, int until) =>
        CreateRejections(apart: 60_000).Then(CreateFailover(from, until)).SingleViolation().Check.ShouldBe("no lock is stuck");

    [Fact]
    public void Fault_other_than_a_failover_does_not_excuse_a_stuck_lock() =>
        CreateRejections(apart: 31_000).Then(new Fault(Ms(0), "redis", "latency", Ms(31_000))).SingleViolation().Check.ShouldBe("no lock is stuck");

    private static Fault CreateFailover(int from, int until) => new(Ms(from), "redis", "failover", Ms(until)) { IsFailover = true };

    private static HistoryBuilder CreateProbe() =>
        new HistoryBuilder().Then(new Requested(Ms(0), "a", AttemptId: 1, "probe-1", HeldAs.Mutex, TimeSpan.Zero));

    private static HistoryBuilder CreateStuckAfter(Closed closed) =>
        CreateProbe().Then(new Unavailable(Ms(15), "a", AttemptId: 1)).Then(closed).Then(new Stuck(Ms(9000), "a", "probe-1"));

    private static HistoryBuilder CreateRejections(double apart) =>
        new HistoryBuilder()
            .Attempt("a", at: 0, wait: 0, attemptId => new Rejected(Ms(1), "a", attemptId))
            .Attempt("a", at: apart, wait: 0, attemptId => new Rejected(Ms(apart + 1), "a", attemptId));
}
