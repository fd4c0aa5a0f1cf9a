using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Server.Contention;
using RedisLocking.Server.Events;
using RedisLocking.Server.Tests.Hosting;

namespace RedisLocking.Server.Tests.Contention;

/// <summary>Tests that a wait is counted once, even if the service instance already knows the lease when the acquisition message arrives.</summary>
[Tier.Unit]
public sealed class DelayedMessageTests : IAsyncLifetime
{
    private const string Name = "payroll";
    private const double WaitSeconds = 5;

    private TestService _service = null!;
    private IDetachedLease _lease = null!;

    private ILockProvider Locks => _service.Services.GetRequiredService<ILockProvider>();

    private LockEvents Events => _service.Services.GetRequiredService<LockEvents>();

    public async ValueTask InitializeAsync()
    {
        _service = await TestService.StartAsync();
        Events.ApplyPoll([], DateTimeOffset.UtcNow, DateTimeOffset.UtcNow);
        var handle = await Locks.Mutex(Name).TryAcquireDetachedAsync(TimeSpan.Zero);
        _lease = Locks.Attach(handle!);
    }

    public ValueTask DisposeAsync() => _service.DisposeAsync();

    [Fact]
    public async Task Wait_is_counted_if_a_poll_finds_the_lease_before_its_message_arrives()
    {
        var page = await _service.Services.GetRequiredService<ILockAdministration>().ListAsync();
        var polledAt = DateTimeOffset.UtcNow.AddSeconds(WaitSeconds);
        Events.ApplyPoll(page.Locks, polledAt, polledAt);

        ReportAcquisition();

        GetContended().ShouldBe([new LockContention(Name, Acquisitions: 1, Rejections: 0, Cancellations: 0, P50: WaitSeconds, P99: WaitSeconds)]);
    }

    [Fact]
    public void Wait_is_counted_if_the_release_message_arrives_before_the_acquisition_message()
    {
        Events.ReportReleased(_lease, DateTimeOffset.UtcNow);

        ReportAcquisition();

        GetContended().ShouldBe([new LockContention(Name, Acquisitions: 1, Rejections: 0, Cancellations: 0, P50: WaitSeconds, P99: WaitSeconds)]);
    }

    private void ReportAcquisition() =>
        Events.Report(new LockEvent(LockEventType.Granted, Name, DateTimeOffset.UtcNow, LockForm.Mutex, _lease.LeaseId, Waited: WaitSeconds));

    private IReadOnlyList<LockContention> GetContended() => _service.Services.GetRequiredService<ContentionTable>().GetContended(includes: _ => true).Locks;
}
