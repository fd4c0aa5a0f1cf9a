using RedisLocking.Acquisition;

namespace RedisLocking.Tests.Waiting;

/// <summary>Verifies how the pass budget is derived from round trips. All times are in milliseconds.</summary>
[Tier.Unit]
public sealed class PassBudgetTests
{
    private const int Window = 16;

    private readonly PassBudget _budget = new(TimeSpan.FromMilliseconds(2), TimeSpan.FromMilliseconds(20));
    private TimeSpan _now;

    private double Budget => _budget.Current.TotalMilliseconds;

    [Theory]
    [InlineData(0, 2)]
    [InlineData(0.5, 2)]
    [InlineData(1, 3)]
    [InlineData(5, 15)]
    [InlineData(7, 20)]
    [InlineData(60_000, 20)]
    public void Budget_is_three_round_trips_within_its_limits(double roundTrip, double expected)
    {
        RecordConsecutiveCalls(Window, roundTrip);

        Budget.ShouldBe(expected);
    }

    [Fact]
    public void Slow_first_calls_do_not_extend_the_budget()
    {
        RecordConsecutiveCalls(Window - 1, roundTrip: 100);

        Budget.ShouldBe(2);
    }

    [Fact]
    public void Delayed_replies_do_not_extend_the_budget_at_any_position_in_the_window()
    {
        RecordConsecutiveCalls(Window, roundTrip: 1);
        for (var position = 0; position < Window; position++)
        {
            RecordConsecutiveCalls(Window - 1, roundTrip: 100);
            Budget.ShouldBe(3);
            RecordConsecutiveCalls(2, roundTrip: 1);
        }
    }

    [Fact]
    public void Stall_that_delays_many_concurrent_calls_does_not_extend_the_budget()
    {
        RecordConsecutiveCalls(Window, roundTrip: 1);

        for (var call = 0; call < 1000; call++)
            _budget.RecordRoundTrip(_now + TimeSpan.FromMilliseconds(call), _now + TimeSpan.FromSeconds(2));

        Budget.ShouldBe(3);
    }

    [Fact]
    public void One_fast_reply_shortens_the_budget_even_if_it_overlaps_another_call()
    {
        RecordConsecutiveCalls(Window, roundTrip: 5);

        _budget.RecordRoundTrip(_now - TimeSpan.FromMilliseconds(1), _now);

        Budget.ShouldBe(3);
    }

    [Fact]
    public void Lasting_increase_in_latency_extends_the_budget_within_two_windows()
    {
        RecordConsecutiveCalls(Window + 1, roundTrip: 1);

        RecordConsecutiveCalls(2 * Window, roundTrip: 5);

        Budget.ShouldBe(15);
    }

    private void RecordConsecutiveCalls(int count, double roundTrip)
    {
        for (var call = 0; call < count; call++)
        {
            var sentAt = _now;
            _now += TimeSpan.FromMilliseconds(roundTrip);
            _budget.RecordRoundTrip(sentAt, _now);
        }
    }
}
