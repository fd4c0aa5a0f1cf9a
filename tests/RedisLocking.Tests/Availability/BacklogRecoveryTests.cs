using RedisLocking.Availability;
using RedisLocking.TestSupport;
using RedisLocking.Timing;

namespace RedisLocking.Tests.Availability;

/// <summary>Simulates the recovery of a distant server in virtual time, with more waiters than the backlog can send within one deadline.</summary>
[Tier.Unit]
public sealed class BacklogRecoveryTests
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryCycle = CallTimeout + RetryDelay;

    private readonly ManualTime _time = new();
    private readonly MonotonicClock _clock;
    private readonly ServerAvailability _availability;
    private readonly List<Caller> _callers = [];
    private TimeSpan _roundTrip = TimeSpan.MaxValue;
    private int _failuresAttributedToServer;

    public BacklogRecoveryTests()
    {
        _clock = new MonotonicClock(_time);
        _availability = new ServerAvailability(_clock);
        _availability.OnFailure(ServerId.Primary, call: null, AvailabilityState.Unresponsive, "no reply");
    }

    private int WaiterCount => _callers.Count(caller => caller.Priority == CallPriority.WaiterRetry);

    [Theory]
    [InlineData(1, 1400, 0, 200)]
    [InlineData(2, 600, 0, 500)]
    [InlineData(3, 300, 800, 500)]
    public void Recovered_server_serves_every_waiter_and_is_blamed_for_no_timeout(int seed, int waiterCount, int sweepCount, int roundTripMilliseconds)
    {
        RunOutage(new Random(seed), waiterCount, sweepCount);
        _roundTrip = TimeSpan.FromMilliseconds(roundTripMilliseconds);
        Run(Step);
        _failuresAttributedToServer = 0;

        // The sweeps of the outage go first, and the last waiters can need another retry.
        Run((_roundTrip * waiterCount / ServerOutage.MaxAdmitted) + (2 * RetryCycle));

        WaiterCount.ShouldBe(0);
        _failuresAttributedToServer.ShouldBe(0);
    }

    [Fact]
    public void Server_that_stalls_again_during_its_recovery_is_blamed_for_the_timeouts_of_all_waiters()
    {
        RunOutage(new Random(1), waiterCount: 600, sweepCount: 0);
        _roundTrip = TimeSpan.FromMilliseconds(500);
        Run(RetryCycle);
        _roundTrip = TimeSpan.MaxValue;
        Run(2 * RetryCycle);
        _failuresAttributedToServer = 0;

        Run(RetryCycle);

        WaiterCount.ShouldBePositive();
        _failuresAttributedToServer.ShouldBe(WaiterCount);
    }

    private void RunOutage(Random random, int waiterCount, int sweepCount)
    {
        var priorities = Enumerable.Repeat(CallPriority.WaiterRetry, waiterCount).Concat(Enumerable.Repeat(CallPriority.Cleanup, sweepCount));
        _callers.AddRange(priorities.Select(priority => new Caller(priority) { StartsAt = _clock.Now + (SweepInterval * random.NextDouble()) }));
        Run(SweepInterval);
    }

    private void Run(TimeSpan duration)
    {
        for (var elapsed = TimeSpan.Zero; elapsed < duration; elapsed += Step)
        {
            _time.Advance(Step);
            foreach (var caller in _callers.ToArray())
            {
                if (caller.Call is { } call)
                    ContinueCall(caller, call);
                else if (caller.StartsAt <= _clock.Now)
                    StartCall(caller);
            }
        }
    }

    private void StartCall(Caller caller)
    {
        caller.Call = new GatedCall(_clock.Now + CallTimeout) { Priority = caller.Priority };
        var admission = _availability.WaitAsync(ServerId.Primary, caller.Call).AsTask();
        var isSent = caller.Call.AdmittedBy is not null || admission.IsCompleted;
        caller.SentAt = isSent ? _clock.Now : null;
    }

    // A call resumes on the thread pool, so this method reads its state instead of awaiting its admission.
    private void ContinueCall(Caller caller, GatedCall call)
    {
        if (call.AdmittedBy is not null)
            caller.SentAt ??= _clock.Now;

        if (_clock.Now - caller.SentAt >= _roundTrip)
        {
            _availability.OnReply(ServerId.Primary, call);
            if (caller.Priority == CallPriority.WaiterRetry)
                _callers.Remove(caller);
            else
                ScheduleNextCall(caller);
        }
        else if (_clock.Now >= call.Deadline)
        {
            if (caller.SentAt is not null)
                _availability.OnFailure(ServerId.Primary, call, AvailabilityState.Unresponsive, "no reply");
            if (call.BacklogEffect == BacklogEffect.None)
                _failuresAttributedToServer++;
            ScheduleNextCall(caller);
        }
    }

    // A sweep is repeated even after a reply, because its lease ID might still arrive.
    private void ScheduleNextCall(Caller caller)
    {
        caller.Call = null;
        caller.StartsAt = caller.Priority == CallPriority.Cleanup ? caller.StartsAt + SweepInterval : _clock.Now + RetryDelay;
    }

    private sealed class Caller(CallPriority priority)
    {
        public CallPriority Priority => priority;

        public TimeSpan StartsAt { get; set; }

        public GatedCall? Call { get; set; }

        public TimeSpan? SentAt { get; set; }
    }
}
