using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Events;

namespace RedisLocking.Server.Overview;

/// <summary>Polls all locks to report expired leases and locks that were acquired without this service.</summary>
internal sealed class LockPoller(LockSurvey survey, EventFeed feed, TimeProvider time, ILogger<LockPoller> logger) : BackgroundService
{
    private static readonly TimeSpan WhileListenedTo = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Otherwise = TimeSpan.FromSeconds(15);

    private bool _hasFailed;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(WhileListenedTo, time);
        DateTimeOffset? looked = null;
        do
        {
            if (!feed.HasListeners && time.GetUtcNow() - looked < Otherwise)
                continue;
            await LookAsync(stoppingToken);
            looked = time.GetUtcNow();
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    private async Task LookAsync(CancellationToken stopping)
    {
        try
        {
            await survey.PassAsync().WaitAsync(stopping);
            _hasFailed = false;
        }
        catch (LockUnavailableException failure)
        {
            if (!_hasFailed)
                logger.PatrolFailed(failure.Message);
            _hasFailed = true;
        }
    }
}
