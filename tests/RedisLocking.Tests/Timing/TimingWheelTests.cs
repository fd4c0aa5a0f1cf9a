using RedisLocking.TestSupport;
using RedisLocking.Timing;

namespace RedisLocking.Tests.Timing;

[Tier.Unit]
public sealed class TimingWheelTests : IDisposable
{
    private readonly ManualTime _time = new();
    private readonly MonotonicClock _clock;
    private readonly TimingWheel _wheel;

    public TimingWheelTests()
    {
        _clock = new MonotonicClock(_time);
        _wheel = new TimingWheel(_clock);
    }

    public void Dispose() => _wheel.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(4.9)]
    [InlineData(5)]
    [InlineData(33.3)]
    [InlineData(2_559)]
    [InlineData(2_560)] // One full rotation of the wheel.
    [InlineData(2_561)]
    [InlineData(10_000)]
    [InlineData(86_400_000)]
    [Tier.System, CpuIntensive]
    public void Scheduled_entry_fires_never_early_and_at_most_one_slot_late(double milliseconds)
    {
        var due = TimeSpan.FromMilliseconds(milliseconds);
        var entry = new RecordingEntry(_clock);
        _wheel.Schedule(entry, due);

        Advance(due + TimeSpan.FromMilliseconds(6));

        var firedAt = entry.FiredAt.ShouldHaveSingleItem();
        firedAt.ShouldBeGreaterThanOrEqualTo(due);
        firedAt.ShouldBeLessThanOrEqualTo(due + TimeSpan.FromMilliseconds(5));
    }

    [Fact]
    public void Rescheduling_an_entry_moves_it()
    {
        var entry = new RecordingEntry(_clock);
        _wheel.Schedule(entry, TimeSpan.FromMilliseconds(20));
        _wheel.Schedule(entry, TimeSpan.FromMilliseconds(100));

        Advance(TimeSpan.FromMilliseconds(50));
        entry.FiredAt.ShouldBeEmpty();
        Advance(TimeSpan.FromMilliseconds(60));
        entry.FiredAt.ShouldHaveSingleItem();
    }

    [Fact]
    public void Entry_that_reschedules_itself_in_OnDue_fires_again()
    {
        var entry = new RecordingEntry(_clock);
        entry.Callback = () => _wheel.Schedule(entry, _clock.Now + TimeSpan.FromMilliseconds(10));
        _wheel.Schedule(entry, TimeSpan.FromMilliseconds(10));

        Advance(TimeSpan.FromMilliseconds(101));

        entry.FiredAt.Count.ShouldBe(10);
    }

    [Fact]
    public void Canceling_an_entry_does_not_affect_others_in_its_slot()
    {
        var entries = Enumerable.Range(0, 3).Select(_ => new RecordingEntry(_clock)).ToArray();
        foreach (var entry in entries)
            _wheel.Schedule(entry, TimeSpan.FromMilliseconds(20));

        // The second call verifies that canceling an entry that isn't scheduled has no effect.
        _wheel.Cancel(entries[1]);
        _wheel.Cancel(entries[1]);
        Advance(TimeSpan.FromMilliseconds(30));

        entries.Select(entry => entry.FiredAt.Count).ShouldBe([1, 0, 1]);
    }

    [Fact]
    public void Random_schedules_and_cancellations_match_a_simple_model()
    {
        var random = new Random(20261121);
        var entries = Enumerable.Range(0, 500).Select(_ => new RecordingEntry(_clock)).ToArray();
        var expected = new Dictionary<RecordingEntry, TimeSpan>();
        for (var step = 0; step < 5_000; step++)
        {
            var entry = entries[random.Next(entries.Length)];
            if (random.Next(4) == 0)
            {
                _wheel.Cancel(entry);
                expected.Remove(entry);
            }
            else
            {
                var due = TimeSpan.FromMilliseconds(random.Next(1, 20_000));
                _wheel.Schedule(entry, due);
                expected[entry] = due;
            }
        }

        Advance(TimeSpan.FromMilliseconds(20_010));

        foreach (var entry in entries)
        {
            entry.FiredAt.Count.ShouldBe(expected.ContainsKey(entry) ? 1 : 0);
            if (expected.TryGetValue(entry, out var due))
                (entry.FiredAt[0] - due).ShouldBeInRange(TimeSpan.Zero, TimeSpan.FromMilliseconds(5));
        }

        _time.ArmedTimers.ShouldBe(0);
    }

    [Fact]
    public void Wheel_arms_one_timer_for_any_number_of_entries_and_none_when_empty()
    {
        _time.ArmedTimers.ShouldBe(0);
        var entries = Enumerable.Range(0, 1_000).Select(_ => new RecordingEntry(_clock)).ToArray();
        foreach (var (index, entry) in entries.Index())
            _wheel.Schedule(entry, TimeSpan.FromMilliseconds(index * 7));
        _time.ArmedTimers.ShouldBe(1);

        foreach (var entry in entries)
            _wheel.Cancel(entry);
        Advance(TimeSpan.FromMilliseconds(100));

        _time.ArmedTimers.ShouldBe(0);
    }

    [Fact]
    public void Entries_returns_the_currently_scheduled_entries()
    {
        var entries = Enumerable.Range(0, 3).Select(_ => new RecordingEntry(_clock)).ToArray();
        foreach (var entry in entries)
            _wheel.Schedule(entry, TimeSpan.FromMilliseconds(20));
        _wheel.Cancel(entries[1]);

        _wheel.GetEntries().ShouldBe([entries[0], entries[2]], ignoreOrder: true);
    }

    [Fact]
    public void Disposed_wheel_fires_no_entries_and_rejects_new_ones()
    {
        var entry = new RecordingEntry(_clock);
        _wheel.Schedule(entry, TimeSpan.FromMilliseconds(20)).ShouldBeTrue();

        _wheel.Dispose();

        _wheel.Schedule(entry, TimeSpan.FromMilliseconds(20)).ShouldBeFalse();
        Advance(TimeSpan.FromMilliseconds(100));
        entry.FiredAt.ShouldBeEmpty();
    }

    private void Advance(TimeSpan by) => _time.Advance(by);

    private sealed class RecordingEntry(MonotonicClock clock) : IScheduled
    {
        private WheelLinks _links;

        public List<TimeSpan> FiredAt { get; } = [];

        public Action? Callback { get; set; }

        ref WheelLinks IScheduled.Links => ref _links;

        public void OnDue()
        {
            FiredAt.Add(clock.Now);
            Callback?.Invoke();
        }
    }
}
