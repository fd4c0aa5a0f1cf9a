using System.Net;
using RedisLocking.Availability;
using RedisLocking.TestSupport;
using RedisLocking.Timing;

namespace RedisLocking.Tests.Availability;

[Tier.Unit]
public sealed class ServerAvailabilityTests
{
    private const string Reason = "the server is down";

    private static readonly ServerId Server = ServerId.ForShard(new IPEndPoint(IPAddress.Loopback, 1));
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    private readonly ManualTime _time = new();
    private readonly MonotonicClock _clock;
    private readonly ServerAvailability _availability;
    private readonly Dictionary<GatedCall, Task<bool>> _waits = [];

    public ServerAvailabilityTests()
    {
        _clock = new MonotonicClock(_time);
        _availability = new ServerAvailability(_clock);
    }

    /// <summary>Gets the probes and the calls from the backlog that have no result yet.</summary>
    private GatedCall[] InFlight => [.. _waits.Keys.Where(call => call.AdmittedBy is not null)];

    [Theory]
    [InlineData(10)]
    [InlineData(1000)]
    public void Unreachable_server_receives_one_probe_per_interval_regardless_of_the_backlog(int callCount)
    {
        StartOutage(AvailabilityState.Unreachable);
        StartCalls(callCount);

        for (var interval = 0; interval < 20; interval++)
        {
            FailAndRetry(InFlight.ShouldHaveSingleItem(), AvailabilityState.Unreachable);
            InFlight.ShouldBeEmpty();
            _time.Advance(ServerOutage.ProbeInterval);
        }
    }

    [Fact]
    public void Probe_without_a_reply_is_followed_by_another_after_its_timeout()
    {
        StartOutage(AvailabilityState.Unresponsive);
        StartCalls(100);

        _time.Advance(3 * ServerOutage.ProbeTimeout);

        InFlight.Length.ShouldBe(4);
    }

    [Fact]
    public void Call_that_always_fails_does_not_prevent_other_calls_from_probing()
    {
        StartOutage(AvailabilityState.Unreachable);
        var calls = StartCalls(2);

        FailAndRetry(calls[0], AvailabilityState.Unreachable);
        _availability.ProbeNow();

        InFlight.ShouldBe([calls[1]]);
    }

    [Fact]
    public void Call_that_is_no_longer_needed_does_not_become_the_probe()
    {
        StartOutage(AvailabilityState.Unreachable);
        var needed = StartCall();
        StartCall(hasCaller: false);

        FailAndRetry(needed, AvailabilityState.Unreachable);
        _availability.ProbeNow();

        InFlight.ShouldBe([needed]);
    }

    [Fact]
    public async Task Waiting_call_fails_at_its_deadline_with_the_cause_of_the_outage()
    {
        StartOutage(AvailabilityState.Unresponsive);
        var call = StartCalls(100)[^1];

        _time.Advance(CallTimeout - TimeSpan.FromMilliseconds(1));
        call.OutageReason.ShouldBeNull();
        _time.Advance(TimeSpan.FromMilliseconds(1));

        (await _waits[call].WithTestTimeout()).ShouldBeFalse();
        call.OutageReason.ShouldBe(Reason);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Recovery_sends_the_calls_that_still_have_callers_by_priority_and_repeated_calls_newest_first(int seed)
    {
        var random = new Random(seed);
        StartOutage(AvailabilityState.Unreachable);
        var probe = StartCall();
        var calls = Enumerable.Range(0, 500).Select(_ => StartCall((CallPriority)random.Next(4), hasCaller: random.Next(5) > 0)).ToArray();
        var needed = calls.Where(call => call.IsNeeded!()).ToLookup(call => call.Priority);
        List<GatedCall> remaining =
        [
            .. needed[CallPriority.StartedWork], .. needed[CallPriority.Cleanup].Reverse(),
            .. needed[CallPriority.Normal], .. needed[CallPriority.WaiterRetry].Reverse(),
        ];

        _availability.OnReply(Server, probe);

        while (remaining.Count > 0)
        {
            var startedWork = remaining.FindAll(call => call.Priority == CallPriority.StartedWork);
            var expected = (startedWork.Count > 0 ? startedWork : remaining).Take(ServerOutage.MaxAdmitted).ToArray();
            InFlight.ShouldBe(expected, ignoreOrder: true);

            var replied = expected[random.Next(expected.Length)];
            _availability.OnReply(Server, replied);
            remaining.Remove(replied);
        }

        _availability.HasOutage.ShouldBeFalse();
        _time.ArmedTimers.ShouldBe(0);
    }

    [Fact]
    public void New_call_follows_started_work_but_not_the_retries_of_waiters()
    {
        StartOutage(AvailabilityState.Unreachable);
        var probe = StartCall();
        StartCalls(200, CallPriority.WaiterRetry);
        var release = StartCall(CallPriority.StartedWork);
        _availability.OnReply(Server, probe);

        IsSentImmediately().ShouldBeFalse();
        _availability.OnReply(Server, release);

        IsSentImmediately().ShouldBeTrue();
    }

    [Fact]
    public void Slow_recovery_still_sends_each_new_call_before_its_deadline()
    {
        StartOutage(AvailabilityState.Unreachable);
        var probe = StartCall();
        var calls = StartCalls(500);
        _availability.OnReply(Server, probe);

        _time.Advance(CallTimeout * 0.8);

        InFlight.ShouldBe(calls, ignoreOrder: true);
    }

    [Fact]
    public void Unresponsive_server_still_receives_started_work()
    {
        StartOutage(AvailabilityState.Unresponsive);
        StartCall();

        IsSentImmediately(CallPriority.StartedWork).ShouldBeTrue();
        IsSentImmediately().ShouldBeFalse();
    }

    [Fact]
    public void Accepted_read_neither_waits_for_a_rejected_write_nor_retries_it()
    {
        FailAndRetry(StartCall(), AvailabilityState.Rejecting);

        var read = StartCall();
        _waits[read].IsCompleted.ShouldBeTrue();
        _availability.OnReply(Server, read);

        _availability.HasOutage.ShouldBeTrue();
        InFlight.ShouldBeEmpty();
    }

    [Fact]
    public void Server_that_returns_as_read_only_receives_each_waiting_call_once()
    {
        StartOutage(AvailabilityState.Unreachable);
        var calls = StartCalls(10);

        FailAndRetry(calls[0], AvailabilityState.Rejecting);
        _time.Advance(ServerOutage.ProbeInterval / 2);

        InFlight.ShouldBe(calls[1..], ignoreOrder: true);
    }

    [Fact]
    public void Outage_without_calls_is_forgotten_and_leaves_no_timer()
    {
        StartOutage(AvailabilityState.Unreachable);

        _time.Advance(ServerOutage.MaxIdleTime);

        _availability.HasOutage.ShouldBeFalse();
        _time.ArmedTimers.ShouldBe(0);
    }

    private void StartOutage(AvailabilityState state) => _availability.OnFailure(Server, call: null, state, Reason);

    private bool IsSentImmediately(CallPriority priority = CallPriority.Normal) => _waits[StartCall(priority)].IsCompleted;

    private GatedCall[] StartCalls(int count, CallPriority priority = CallPriority.Normal) => [.. Enumerable.Range(0, count).Select(_ => StartCall(priority))];

    private GatedCall StartCall(CallPriority priority = CallPriority.Normal, bool hasCaller = true)
    {
        var call = new GatedCall(_clock.Now + CallTimeout) { Priority = priority, IsNeeded = () => hasCaller };
        _waits[call] = _availability.WaitAsync(Server, call).AsTask();
        return call;
    }

    private void FailAndRetry(GatedCall call, AvailabilityState state)
    {
        _availability.OnFailure(Server, call, state, Reason);
        _waits[call] = _availability.WaitAsync(Server, call).AsTask();
    }
}
