using Microsoft.Extensions.Logging;
using RedisLocking.Core.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Diagnostics;

[Tier.Unit]
public sealed class OutageLogTests : IDisposable
{
    private const int FailedEventId = 3;
    private const int RepeatedEventId = 90;
    private const int StoppedEventId = 91;

    private readonly ManualTime _time = new();
    private readonly RecordedLog _log = new(LogLevel.Information);
    private readonly OutageLog _outageLog;

    public OutageLogTests() => _outageLog = new OutageLog(_time);

    public void Dispose()
    {
        _outageLog.Dispose();
        _log.Dispose();
    }

    [Theory]
    [InlineData(100)]
    [InlineData(1_000)]
    public void Long_outage_logs_one_exception_two_entries_per_interval_and_the_recovery(int failuresPerInterval)
    {
        const int intervals = 9;
        for (var interval = 0; interval < intervals; interval++)
        {
            Parallel.For(0, failuresPerInterval, index => Fail($"no reply after {index} ms", name: $"order:{index}"));
            _time.Advance(OutageLog.Interval);
        }

        _log.CountEvent(StoppedEventId).ShouldBe(0);
        _time.Advance(OutageLog.Interval);

        _log.Count(nameof(LockUnavailableException)).ShouldBe(1);
        _log.CountEvent(FailedEventId).ShouldBe(intervals);
        _log.Count($"occurred {failuresPerInterval - 1} more times").ShouldBe(intervals);
        _log.Lines[^1].ShouldContain($"stopped after {intervals * failuresPerInterval} occurrences");
        _time.ArmedTimers.ShouldBe(0);
    }

    [Fact]
    public void Different_cause_is_logged_in_full_but_a_different_lock_name_is_not()
    {
        Fail("Redis replied 'LOADING'", name: "first");
        Fail("Redis replied 'LOADING'", name: "second");
        Fail("Redis replied 'NOAUTH'");

        _log.Count("LOADING").ShouldBe(1);
        _log.Count("NOAUTH").ShouldBe(1);
    }

    [Fact]
    public void Failures_with_unique_messages_do_not_flood_the_log()
    {
        for (var length = 1; length < 100; length++)
            Fail(new string('x', length));

        _log.Lines.Count.ShouldBe(RepeatedEvent.MaxCauses);
    }

    [Fact]
    public void Isolated_failures_are_logged_in_full_without_summaries()
    {
        Fail("timeout");
        _time.Advance(OutageLog.Interval * 2);
        Fail("timeout");

        _log.Count("timeout").ShouldBe(2);
        _log.Lines.Count.ShouldBe(2);
    }

    [Fact]
    public void Suppressed_entries_are_logged_at_the_Debug_level()
    {
        _log.ControlLevel(LogLevel.Debug, enabled: true);

        Fail("timeout");
        Fail("timeout");

        _log.Collector.GetSnapshot().Select(entry => entry.Level).ShouldBe([LogLevel.Warning, LogLevel.Debug]);
        _log.CountEvent(FailedEventId).ShouldBe(2);
    }

    [Fact]
    public void Each_subject_is_logged_once_per_interval()
    {
        foreach (var route in (string[])["/orders", "/payments", "/orders", "/payments"])
            Log(new TimeoutException(), route);

        _log.Lines.Count.ShouldBe(2);
    }

    [Fact]
    public void Lost_leases_and_lock_type_mismatches_are_never_suppressed()
    {
        for (var index = 0; index < 10; index++)
        {
            Log(new LockLostException("order", "The lease is lost."));
            Log(new LockUnavailableException("order", "The lock is a semaphore.") { IsOtherKind = true });
        }

        _log.Lines.Count.ShouldBe(20);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(100)]
    [Tier.System]
    public async Task Provider_logs_one_failed_acquisition_and_reports_the_others_when_it_is_disposed(int count)
    {
        await using var server = await RedisServer.StartAsync(new RedisServerOptions { ExtraArguments = ["--maxmemory", "1"] });
        await using (var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = server.ConnectionString }, _time, _log))
        {
            for (var index = 0; index < count; index++)
                (await locks.CanLockAsync($"order:{index}").WithTestTimeout()).ShouldBeFalse();
        }

        await Eventually.BecomesTrueAsync(() => _log.CountEvent(RepeatedEventId) == 1, "the count is logged");
        _log.CountEvent(FailedEventId).ShouldBe(1);
        _log.Count($"occurred {count - 1} more times").ShouldBe(1);
    }

    private void Fail(string reason, string name = "order") => Log(new LockUnavailableException(name, $"Lock '{name}' is unavailable: {reason}"));

    private void Log(Exception failure, string? subject = null) =>
        _outageLog.For(_log, failure, subject).Log(LogLevel.Warning, FailedEventId, "Failed", failure, static (message, _) => message);
}
