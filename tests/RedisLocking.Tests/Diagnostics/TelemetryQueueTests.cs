using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Diagnostics;

[Tier.Unit]
public sealed class TelemetryQueueTests : IDisposable
{
    private readonly ApplicationTelemetry _application = new();

    public void Dispose() => _application.Dispose();

    [Fact]
    public async Task Full_telemetry_queue_drops_log_entries_and_logs_their_number()
    {
        var logger = new IsolatedLogger(_application);

        await OverfillAsync(logger.LeasesNotReleasedOnClose, excess: 7);
        await logger.FlushAsync().WithTestTimeout();

        var lines = _application.Logged.Lines;
        lines.SkipLast(1).Select(line => line.Split(' ')[0]).ShouldBe(Enumerable.Range(0, TelemetryQueue.Capacity + 1).Select(number => $"{number}"));
        lines[^1].ShouldBe("7 log lines were dropped, because the logger did not keep up");
    }

    [Fact]
    public async Task Full_telemetry_queue_drops_histogram_samples_but_not_counts()
    {
        using var metrics = new LockMetrics(_application.Measured);

        await OverfillAsync(
            _ =>
            {
                metrics.ChangeHeldCount("mutex", -1);
                metrics.RecordHoldDuration("mutex", TimeSpan.FromSeconds(1));
            },
            excess: 7);
        await metrics.FlushAsync().WithTestTimeout();

        // Every decrement is counted: the one that blocked the listener, a full queue, and the excess of seven.
        _application.Measured.Sum("redislocking.leases.held", "redislocking.lock.kind=mutex").ShouldBe(-(TelemetryQueue.Capacity + 8));
        _application.Measured.Count("redislocking.hold.duration", "redislocking.lock.kind=mutex").ShouldBeInRange(1, TelemetryQueue.Capacity);
    }

    /// <summary>Writes one item that blocks the application, and then more items than the queue can hold.</summary>
    private async Task OverfillAsync(Action<int> write, int excess)
    {
        _application.Block();
        using (TimeCritical.Enter())
            write(0);
        await Eventually.BecomesTrueAsync(() => _application.IsBusy, "the application has the first item");
        using (TimeCritical.Enter())
        {
            for (var number = 1; number <= TelemetryQueue.Capacity + excess; number++)
                write(number);
        }

        _application.Unblock();
    }
}
