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
    FromProvider<IDistributedJob> job, CronSchedule schedule, CronJobOptions options, ScopedJob work, JobMetrics metrics, TimeProvider time, ILogger logger)
    : BackgroundService
{
    /// <summary>The store's clock can be set, and a machine can be suspended, so a long sleep could end late.</summary>
    private static readonly TimeSpan LongestSleep = TimeSpan.FromMinutes(1);

    /// <summary>How long work may go on after its lease is lost, before the schedule goes on without it.</summary>
    private static readonly TimeSpan TimeToStop = TimeSpan.FromSeconds(30);

    private readonly CronPlanner _planner = new(schedule, options.MissedRuns);
    private readonly long _started = time.GetTimestamp();
    private Backoff _backoff = new();
    private DateTimeOffset _announced;
    private Exception? _workFailure;

    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        job.Check();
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
            // Without a series, no alert would tell of a job that never reaches its store.
            metrics.Report(job.Name, lastSuccess: null);
            var pause = _backoff.Next();
            logger.JobCannotRun(job.Name, failure.Message, pause);
            return pause;
        }
    }

    private async Task<TimeSpan> RunIfDueAsync(CancellationToken stoppingToken)
    {
        var status = await job.Value.RegisterAsync(stoppingToken).ConfigureAwait(false);
        var isAhead = status.LastStarted - status.Now > Occurrences.MostAhead;
        metrics.Report(job.Name, isAhead ? DateTimeOffset.UnixEpoch : status.LastSuccess);
        if (isAhead)
        {
            logger.JobIsAhead(job.Name, status.LastStarted.GetValueOrDefault(), status.Now);
            return LongestSleep;
        }

        var (occurrence, skippedFrom) = _planner.Next(status, time.GetElapsedTime(_started));
        if (skippedFrom is { } first)
            logger.JobSkips(job.Name, first, occurrence, options.MissedRuns.ToString());
        if (occurrence > status.Now)
            return Sleep(occurrence, occurrence - status.Now);

        var outcome = await job.Value.RunOnceAsync(occurrence, AttemptAsync, stoppingToken).ConfigureAwait(false);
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
            await WorkAsync(run, cancellationToken).ConfigureAwait(false);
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

    // Work that hangs and ignores its token must not stop the schedule for good.
    private async Task WorkAsync(JobRun run, CancellationToken cancellationToken)
    {
        var running = Task.Run(() => work.RunAsync(run, cancellationToken), CancellationToken.None);
        await running.WaitAsync(run.Lease.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await running.WaitAsync(TimeToStop, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        if (!running.IsCompleted)
            throw new LockLostException(job.Name, $"The lease of job '{job.Name}' is lost, but its work ignores the cancellation and still runs.");
        await running.ConfigureAwait(false);
    }
}
