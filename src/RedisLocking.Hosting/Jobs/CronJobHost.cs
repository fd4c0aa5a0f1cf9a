using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RedisLocking.Diagnostics;
using RedisLocking.Retries;

namespace RedisLocking.Jobs;

/// <summary>
/// Runs a cron job as long as the application runs. Each round reads the record, and then sleeps or calls the job. All servers call it
/// for each occurrence: one runs it, and the others wait for its mutex, ready to take over.
/// </summary>
internal sealed class CronJobHost(
    IDistributedJob job, CronSchedule schedule, CronJobOptions options, ScopedJob work, JobMetrics metrics, TimeProvider time, ILogger logger) : BackgroundService
{
    /// <summary>The store's clock can be set, and a machine can be suspended, so a long sleep could end late.</summary>
    private static readonly TimeSpan LongestSleep = TimeSpan.FromMinutes(1);

    private readonly CronPlanner _planner = new(schedule, options.MissedRuns);
    private readonly long _started = time.GetTimestamp();
    private Backoff _backoff = new();
    private DateTimeOffset _announced;
    private Exception? _workFailure;

    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await work.CheckAsync().ConfigureAwait(false);
        await base.StartAsync(cancellationToken).ConfigureAwait(false);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            var pause = await RunRoundAsync(stoppingToken).ConfigureAwait(false);
            await Task.Delay(pause, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>The pause before the next round.</returns>
    [SuppressMessage("Design", "CA1031", Justification = "A failure is logged, and must end neither the application nor the schedule.")]
    private async Task<TimeSpan> RunRoundAsync(CancellationToken stoppingToken)
    {
        try
        {
            var sleep = await RunIfDueAsync(stoppingToken).ConfigureAwait(false);
            _backoff = new();
            return sleep;
        }
        catch (Exception failure) when (stoppingToken.IsCancellationRequested || failure == _workFailure)
        {
            return TimeSpan.Zero;
        }
        catch (LockLostException lost)
        {
            logger.JobLost(job.Name, lost.Message);
            return _backoff.Next();
        }
        catch (Exception failure)
        {
            var pause = _backoff.Next();
            logger.JobCannotRun(job.Name, failure.Message, pause);
            return pause;
        }
    }

    private async Task<TimeSpan> RunIfDueAsync(CancellationToken stoppingToken)
    {
        var status = await job.GetStatusAsync(stoppingToken).ConfigureAwait(false);
        metrics.Report(job.Name, status.LastSuccess);
        var (occurrence, skippedFrom) = _planner.Next(status, time.GetElapsedTime(_started));
        if (skippedFrom is { } first)
            logger.JobSkips(job.Name, first, occurrence, options.MissedRuns.ToString());
        if (occurrence > status.Now)
            return Sleep(occurrence, occurrence - status.Now);

        var outcome = await job.RunOnceAsync(occurrence, AttemptAsync, stoppingToken).ConfigureAwait(false);
        _planner.Settle(occurrence);
        if (outcome == JobOutcome.Completed)
            logger.JobCompleted(job.Name, occurrence);
        else if (outcome == JobOutcome.GivenUp)
            logger.JobGivenUp(job.Name, occurrence, options.MaxAttempts);
        return TimeSpan.Zero;
    }

    private TimeSpan Sleep(DateTimeOffset occurrence, TimeSpan left)
    {
        if (occurrence != _announced)
            logger.JobIsDue(job.Name, _announced = occurrence);

        // Rounded up, because a timer would not wait for a fraction of a millisecond.
        return left < LongestSleep ? TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds)) : LongestSleep;
    }

    private async Task AttemptAsync(JobRun run, CancellationToken cancellationToken)
    {
        logger.JobStarts(job.Name, run.Occurrence, run.Attempt, run.FencingToken);
        try
        {
            await work.RunAsync(run, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OperationCanceledException || !cancellationToken.IsCancellationRequested)
        {
            _workFailure = failure;
            logger.JobFailed(failure, job.Name, run.Occurrence, run.Attempt, options.MaxAttempts);

            // The delay passes under the lease, because the waiting servers would otherwise use up all attempts at once.
            if (run.Attempt < options.MaxAttempts)
                await Task.Delay(options.RetryDelay, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }
}
