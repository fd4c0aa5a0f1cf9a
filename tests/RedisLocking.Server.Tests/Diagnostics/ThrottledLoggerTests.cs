using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using RedisLocking.Server.Diagnostics;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Diagnostics;

[Tier.Unit]
public sealed class ThrottledLoggerTests
{
    private const int CleanupRetryingEventId = 20;
    private const int CleanupDoneEventId = 21;
    private const int SummaryEventId = 26;

    [Fact]
    public async Task Messages_over_the_limit_are_replaced_by_one_summary_for_each_event_and_interval()
    {
        var time = new FakeTimeProvider();
        using var log = new RecordedLog(LogLevel.Information);
        var logger = new ThrottledLogger(log, time);

        for (var index = 0; index < ThrottledLogger.MaxMessages + 50; index++)
            logger.CleanupRetrying("The removal");
        logger.CleanupDone("The removal");

        log.CountEvent(CleanupRetryingEventId).ShouldBe(ThrottledLogger.MaxMessages);
        log.CountEvent(CleanupDoneEventId).ShouldBe(1);

        time.Advance(ThrottledLogger.Interval);
        await Eventually.BecomesTrueAsync(() => log.Count("50 more messages with event ID 20") == 1, "the summary is logged");

        // The limit starts over in the next interval.
        logger.CleanupRetrying("The removal");

        log.CountEvent(CleanupRetryingEventId).ShouldBe(ThrottledLogger.MaxMessages + 1);
        log.CountEvent(SummaryEventId).ShouldBe(1);
    }
}
