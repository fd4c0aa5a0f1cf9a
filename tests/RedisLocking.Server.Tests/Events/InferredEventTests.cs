using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using RedisLocking.Server.Events;
using RedisLocking.Server.Tests.Hosting;

namespace RedisLocking.Server.Tests.Events;

/// <summary>Tests the events that the service derives from polls and from the acquisitions of other callers.</summary>
[Tier.Unit]
public sealed class InferredEventTests : IAsyncLifetime
{
    private const string Name = "payroll";

    private static readonly LeaseOptions Options = new() { Ttl = TimeSpan.FromSeconds(30) };

    private readonly FakeTimeProvider _time = new();
    private readonly EventHistory _history = new();
    private InMemoryLockProvider _locks = null!;
    private TestService _service = null!;
    private LockEvents _events = null!;

    private IEnumerable<string> Published =>
        _history.GetEvents(Name).Reverse().Select(lockEvent => lockEvent.Inferred ? $"{lockEvent.Type} (inferred)" : $"{lockEvent.Type}");

    public async ValueTask InitializeAsync()
    {
        _locks = new InMemoryLockProvider(timeProvider: _time);
        _service = await TestService.StartAsync(); // It provides the metrics.
        ILockObserver[] observers = [_history];
        _events = ActivatorUtilities.CreateInstance<LockEvents>(_service.Services, new NoReplicas(), observers, new LossDetector(_time), _time);
        await PollAfterAsync(TimeSpan.Zero);
    }

    public async ValueTask DisposeAsync()
    {
        await _service.DisposeAsync();
        await _locks.DisposeAsync();
    }

    [Theory]
    [InlineData(5, "Ended (inferred)")]
    [InlineData(31, "Expired (inferred)")]
    public async Task Lease_that_disappears_without_a_message_is_not_reported_as_released(int seconds, string expected)
    {
        await AcquireThroughServiceAsync();
        await _locks.Administration.ForceReleaseAsync(Name);

        await PollAfterAsync(TimeSpan.FromSeconds(seconds));
        _time.Advance(LeaseEventMerger.MaxMessageDelay);
        _events.PublishDue();

        Published.ShouldBe(["Granted", expected]);
    }

    [Fact]
    public async Task Application_lease_that_was_last_found_long_before_its_expiration_has_an_unknown_end()
    {
        var lease = await _locks.Mutex(Name, Options).AcquireAsync(TimeSpan.Zero);
        await PollAfterAsync(TimeSpan.FromSeconds(2));

        await lease.DisposeAsync();
        await PollAfterAsync(TimeSpan.FromMinutes(1));

        Published.ShouldBe(["Granted (inferred)", "Ended (inferred)"]);
    }

    [Fact]
    public async Task Release_message_that_arrives_after_the_next_acquisition_is_published_before_it()
    {
        var first = await AcquireThroughServiceAsync();
        await first.ReleaseAsync();
        await AcquireThroughServiceAsync();

        _events.ReportReleased(first, _time.GetUtcNow());

        Published.ShouldBe(["Granted", "Released", "HandedOff"]);
    }

    [Fact]
    public async Task Forced_release_message_that_arrives_after_the_next_acquisition_is_published_before_it()
    {
        await AcquireThroughServiceAsync();
        var forced = await _locks.Administration.ForceReleaseAsync(Name);
        await AcquireThroughServiceAsync();

        _events.Report(new LockEvent(LockEventType.Forced, Name, _time.GetUtcNow(), Token: forced!.FencingToken));

        Published.ShouldBe(["Granted", "Forced", "HandedOff"]);
    }

    [Fact]
    public async Task Next_acquisition_is_published_after_the_delay_if_no_message_arrives()
    {
        await AcquireThroughServiceAsync();
        await _locks.Administration.ForceReleaseAsync(Name);
        await AcquireThroughServiceAsync();
        _events.PublishDue();
        Published.ShouldBe(["Granted"]);

        _time.Advance(LeaseEventMerger.MaxMessageDelay);
        _events.PublishDue();

        Published.ShouldBe(["Granted", "Ended (inferred)", "HandedOff"]);
    }

    private async Task<IDetachedLease> AcquireThroughServiceAsync()
    {
        var handle = await _locks.Mutex(Name, Options).TryAcquireDetachedAsync(TimeSpan.Zero);
        var lease = _locks.Attach(handle!);
        _events.Report(new LockEvent(
            LockEventType.Granted, Name, _time.GetUtcNow(), LockForm.Mutex, lease.LeaseId, lease.Owner, lease.FencingToken, Waited: 1, lease.Ttl.TotalSeconds));
        return lease;
    }

    private async Task PollAfterAsync(TimeSpan delay)
    {
        _time.Advance(delay);
        var page = await _locks.Administration.ListAsync();
        _events.ApplyPoll(page.Locks, _time.GetUtcNow(), _time.GetUtcNow());
    }
}
