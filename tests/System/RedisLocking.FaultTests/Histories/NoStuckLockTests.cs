using static RedisLocking.FaultTests.Histories.Story;

namespace RedisLocking.FaultTests.Histories;

public sealed class NoStuckLockTests
{
    [Fact]
    public void A_lock_that_stayed_in_Redis_is_shown_with_its_asks()
    {
        var violation = Probe().Then(new Unavailable(Ms(5), "a", 1)).Then(new Stuck(Ms(900), "a", "probe-1")).OnlyViolation();

        violation.Sentence.ShouldBe("probe-1 stayed in Redis without a holder");
        violation.Excerpt.Count.ShouldBe(3);
    }

    [Fact]
    public void A_lock_that_an_orderly_closing_left_is_shown_with_the_closing() =>
        LeftAfter(new Closed(Ms(60), "a", Began: Ms(10))).OnlyViolation().Excerpt.OfType<Closed>().ShouldHaveSingleItem();

    [Fact]
    public void A_closing_that_may_have_given_up_may_leave_a_lock() =>
        LeftAfter(new Closed(Ms(1010), "a", Began: Ms(10))).Check().IsClean.ShouldBeTrue();

    [Fact]
    public void A_slow_closing_of_another_process_or_before_the_first_ask_excuses_nothing()
    {
        LeftAfter(new Closed(Ms(2010), "b", Began: Ms(10))).OnlyViolation().Check.ShouldBe("no lock is stuck");
        LeftAfter(new Closed(Ms(-10), "a", Began: Ms(-2010))).OnlyViolation().Check.ShouldBe("no lock is stuck");
    }

    [Fact]
    public void A_refusal_of_the_only_caller_is_a_violation() =>
        Probe().Then(new Refused(Ms(5), "a", 1)).OnlyViolation().Check.ShouldBe("no lock is stuck");

    [Fact]
    public void The_only_caller_may_get_no_answer() => Probe().Then(new Unavailable(Ms(5), "a", 1)).Check().IsClean.ShouldBeTrue();

    [Fact]
    public void Refusals_without_a_holder_are_a_violation_only_if_they_go_on_for_long()
    {
        Refusals(apart: 29_000).Check().IsClean.ShouldBeTrue();
        Refusals(apart: 31_000).OnlyViolation().Sentence.ShouldBe("job was refused for more than 30 s without a holder");
    }

    [Fact]
    public void Refusals_with_a_holder_between_them_are_clean() =>
        Refusals(apart: 31_000).Held("b", 500, 510, token: 1).Check().IsClean.ShouldBeTrue();

    private static Story Probe() => new Story().Then(new Asked(Ms(0), "a", 1, "probe-1", HeldAs.Mutex, TimeSpan.Zero));

    private static Story LeftAfter(Closed closed) => Probe().Then(new Unavailable(Ms(15), "a", 1)).Then(closed).Then(new Stuck(Ms(9000), "a", "probe-1"));

    private static Story Refusals(double apart) =>
        new Story().AskedFor("a", 0, 0, ask => new Refused(Ms(1), "a", ask)).AskedFor("a", apart, 0, ask => new Refused(Ms(apart + 1), "a", ask));
}
