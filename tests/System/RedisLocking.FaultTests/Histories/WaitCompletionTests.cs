using static RedisLocking.FaultTests.Histories.HistoryBuilder;

namespace RedisLocking.FaultTests.Histories;

public sealed class WaitCompletionTests
{
    private static readonly CampaignRules ShortTolerance = new() { WaitTolerance = Ms(10) };

    [Fact]
    public void Wait_that_times_out_on_schedule_is_not_a_violation() =>
        new HistoryBuilder().Attempt("a", at: 0, wait: 100, attemptId => new Rejected(Ms(105), "a", attemptId)).Check(ShortTolerance).IsClean.ShouldBeTrue();

    [Fact]
    public void Wait_that_never_completes_is_a_violation()
    {
        var violation = new HistoryBuilder().Attempt("a", at: 0, wait: 100).Held("b", 500, 510, token: 1).SingleViolation(ShortTolerance);

        violation.Check.ShouldBe("every wait ends");
        violation.Message.ShouldBe("attempt 1 of a was still pending 0.5 s after it was sent");
        violation.Excerpt.ShouldHaveSingleItem().ShouldBeOfType<Requested>();
    }

    [Fact]
    public void Wait_that_completes_much_too_late_is_a_violation() =>
        new HistoryBuilder().Attempt("a", at: 0, wait: 100, attemptId => new Rejected(Ms(500), "a", attemptId))
            .SingleViolation(ShortTolerance).Message.ShouldBe("attempt 1 of a completed 0.5 s after it was sent");

    [Fact]
    public void Wait_that_is_still_within_its_timeout_at_the_end_of_the_history_is_not_a_violation() =>
        new HistoryBuilder().Attempt("a", at: 0, wait: 1000).Held("b", 500, 510, token: 1).Check(ShortTolerance).IsClean.ShouldBeTrue();

    [Fact]
    public void Pending_wait_of_a_killed_process_is_not_a_violation() =>
        new HistoryBuilder().Attempt("a", at: 0, wait: 100).Then(new Exited(Ms(50), "a")).Held("b", 500, 510, token: 1)
            .Check(ShortTolerance).IsClean.ShouldBeTrue();

    [Fact]
    public void Crashed_process_is_reported_with_its_pending_attempt() =>
        new HistoryBuilder().Attempt("a", at: 0, wait: 100).Then(new Failed(Ms(50), "a", "it crashed"))
            .SingleViolation(ShortTolerance).Excerpt[0].ShouldBeOfType<Requested>();

    [Fact]
    public void Time_during_which_a_process_was_paused_is_not_counted()
    {
        // The limit is 110 ms: the wait plus the tolerance. Without the 400 ms pause, the first attempt takes 100 ms and the second 120 ms.
        var pause = new Fault(Ms(50), "a", "SIGSTOP", Ms(450)) { StallsProcess = true };

        new HistoryBuilder().Attempt("a", at: 0, wait: 100, attemptId => new Rejected(Ms(500), "a", attemptId)).Then(pause)
            .Check(ShortTolerance).IsClean.ShouldBeTrue();
        new HistoryBuilder().Attempt("a", at: 0, wait: 100, attemptId => new Rejected(Ms(520), "a", attemptId)).Then(pause)
            .Check(ShortTolerance).IsClean.ShouldBeFalse();
    }
}
