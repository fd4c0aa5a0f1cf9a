using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Events;

namespace RedisLocking.Server.Overview;

/// <summary>Polls all locks to report expired leases and locks that were acquired without this service.</summary>
internal sealed class LockPoller(LockSurvey survey, LockEvents events, EventFeed feed, TimeProvider time, ILogger<LockPoller> logger) : BackgroundService
{
    private static readonly TimeSpan ActiveInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(15);

    private bool _hasLastPollFailed;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(ActiveInterval, time);
        DateTimeOffset? lastPoll = null;
        do
        {
            events.PublishDue();
            var isDue = feed.HasSubscribers || lastPoll is null || time.GetUtcNow() - lastPoll >= IdleInterval;
            if (!isDue)
                continue;
            await PollAsync(stoppingToken);
            lastPoll = time.GetUtcNow();
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    private async Task PollAsync(CancellationToken stoppingToken)
    {
        try
        {
            await survey.PollAsync().WaitAsync(stoppingToken);
            _hasLastPollFailed = false;
        }
        catch (LockUnavailableException failure)
        {
            if (!_hasLastPollFailed)
                logger.PollFailed(failure.Message);
            _hasLastPollFailed = true;
        }
    }
}
