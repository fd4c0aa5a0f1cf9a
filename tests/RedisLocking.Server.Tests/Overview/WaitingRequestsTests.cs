using Microsoft.Extensions.Time.Testing;
using RedisLocking.Server.Events;
using RedisLocking.Server.Overview;

namespace RedisLocking.Server.Tests.Overview;

[Tier.Unit]
public sealed class WaitingRequestsTests
{
    private const string Name = "payroll";

    [Fact]
    public async Task Wait_is_measured_if_the_lock_is_handed_off_before_the_request_awaits_it()
    {
        var time = new FakeTimeProvider();
        var pause = TimeSpan.FromSeconds(2);
        await using var locks = new InMemoryLockProvider(timeProvider: time);
        var requests = new WaitingRequests(locks, time);
        var holder = await locks.Mutex(Name).TryAcquireDetachedAsync(TimeSpan.Zero);

        var result = await requests.TrackAsync(Name, LockForm.Mutex, owner: null, () =>
        {
            var attempt = locks.Mutex(Name).TryAcquireDetachedAsync(TimeSpan.FromMinutes(1)).AsTask();

            // The request's thread is preempted in the queue, and resumes only after the handoff.
            time.Advance(pause);
            Task.WaitAll(locks.Attach(holder!).ReleaseAsync().AsTask(), attempt);
            return new ValueTask<LeaseHandle?>(attempt);
        });

        result.Handle.ShouldNotBeNull();
        result.Waited.ShouldBe(pause);
    }
}
