using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using RedisLocking.Server.Stores;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Stores;

[Tier.Unit]
public sealed class CleanupLimitTests : IDisposable
{
    private const int CleanupRetryingEventId = 20;

    private static readonly TimeSpan Ttl = TimeSpan.FromMinutes(10);

    private readonly FakeTimeProvider _time = new();
    private readonly RecordedLog _log = new(LogLevel.Information);
    private readonly Cleanups _cleanups;

    public CleanupLimitTests() => _cleanups = new Cleanups(_time, _log.CreateLogger<Cleanups>());

    public void Dispose()
    {
        _cleanups.Dispose();
        _log.Dispose();
    }

    [Fact]
    public async Task Each_lease_has_at_most_one_pending_cleanup()
    {
        var attempts = 0;
        string[] handles = [.. Enumerable.Repeat("first", 12), "second"];

        foreach (var handle in handles)
            _cleanups.RetryForLease(new LeaseHandle(handle), "The release", Ttl, () => Task.FromResult(Interlocked.Increment(ref attempts)));
        _time.Advance(TimeSpan.FromSeconds(1));
        await _cleanups.StoppedAsync(CancellationToken.None);

        attempts.ShouldBe(2);
        _log.CountEvent(CleanupRetryingEventId).ShouldBe(2);
    }

    [Fact]
    public async Task Pending_record_removals_do_not_displace_a_release()
    {
        for (var index = 0; index <= Cleanups.MaxPending; index++)
            await _cleanups.RunForRecordAsync("The removal", Ttl, () => Task.FromException(new TimeoutException()));

        _cleanups.RetryForLease(new LeaseHandle("first"), "The release", Ttl, () => Task.CompletedTask);

        _log.Count("The removal was abandoned").ShouldBe(1);
        _log.Count("The release was abandoned").ShouldBe(0);
    }
}
