using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Diagnostics;
using RedisLocking.Lifetimes;
using RedisLocking.Retries;

namespace RedisLocking.Jobs;

/// <summary>
/// Runs a cron job as long as the application runs. Each round reads the record, and then sleeps or calls the job. All servers call it
/// for each occurrence: one runs it, and the others wait for its mutex, ready to take over.
/// </summary>
internal sealed class CronJobHost(
    CronJob job, FromProvider<IDistributedJob> shared, JobMetrics metrics, IHostApplicationLifetime? application, TimeProvider time, ILogger logger)
    : ApplicationService(application, job.Options.WaitsForApplicationStart, time)
{
    /// <summary>The store's clock can be set, and a machine can be suspended, so a long sleep could end late.</summary>
    private static readonly TimeSpan LongestSleep = TimeSpan.FromMinutes(1);

    /// <summary>How long a missing store may delay the stop. It is real time, because an injected clock may stand still.</summary>
    private static readonly TimeSpan TimeToRecord = TimeSpan.FromSeconds(1);

    private readonly ScheduleClaim _claim = new(job.Scheduler, job.Schedule);
    private readonly ClaimReporter _reporter = new(job.Name, job.Scheduler, time, logger);
    private readonly CronPlanner _planner = new(job.Scheduler, job.Schedule, job.Options.MissedRuns);
    private readonly long _created = time.GetTimestamp();
    private Backoff _backoff = new();
    private DateTimeOffset _announced;
    private CronAttempt? _attempt;

    protected override async Task CheckAsync()
    {
        shared.Check();
        if (job.Schedule.NumberedWeekday is { } weekday)
            logger.JobMayHaveQuartzWeekday(job.Name, weekday);
        if (job.Schedule.AwsEquivalent is { } equivalent)
            logger.JobMayHaveAwsExpression(job.Name, equivalent);
        if (await job.Work.CheckAsync().ConfigureAwait(false) is { } failure)
            logger.JobCannotBeCreatedYet(job.Name, failure);
    }

    protected override void WarnOfLongStart(TimeSpan waited)
    {
        metrics.Report(job.Name, lastSuccess: null);
        logger.WaitsForStart($"Job '{job.Name}'", waited);
    }

    protected override async Task RunAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            var pause = await RunRoundAsync(stoppingToken).ConfigureAwait(false);
            await Task.Delay(pause, Time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await RecordLastAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Another schedule may have come and gone since the last round. If this fails, the next server warns of what it does not catch up.</summary>
    private async Task RecordLastAsync()
    {
        if (_claim.Since is not { } since)
            return;
        using var patience = new CancellationTokenSource(TimeToRecord, TimeProvider.System);
        await shared.Value.RecordSchedulerAsync(since, patience.Token).ConfigureAwait(false);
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
        catch (Exception failure) when (stoppingToken.IsCancellationRequested || failure == _attempt?.Failure)
        {
            return TimeSpan.Zero;
        }
        catch (Exception) when (shared.IsContainerDisposed)
        {
            // The host is being disposed without StopAsync, and is about to cancel the stopping token.
            return LongestSleep;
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
        var status = await shared.Value.RegisterAsync(stoppingToken).ConfigureAwait(false);
        var isAhead = status.LastStarted - status.Now > Occurrences.MaxAhead;
        metrics.Report(job.Name, isAhead ? DateTimeOffset.UnixEpoch : status.LastSuccess);
        if (isAhead)
        {
            logger.JobIsAhead(job.Name, status.LastStarted.GetValueOrDefault(), status.Now);
            return LongestSleep;
        }

        var claim = _claim.Update(status, Time.GetElapsedTime(_created));
        _reporter.Report(claim);
        if (claim.MustRecord)
            await shared.Value.RecordSchedulerAsync(claim.Since, stoppingToken).ConfigureAwait(false);

        var (occurrence, skippedFrom) = _planner.Next(status, claim.Since);
        if (skippedFrom is { } first)
            logger.JobSkips(job.Name, first, occurrence, job.Options.MissedRuns.ToString());
        if (occurrence > status.Now)
            return Sleep(occurrence, occurrence - status.Now);

        _attempt = new CronAttempt(job, status.Now, Time, logger);
        var outcome = await shared.Value.RunOnceAsync(occurrence, _attempt.RunAsync, stoppingToken).ConfigureAwait(false);
        if (outcome != JobOutcome.Busy)
            _planner.Settle(occurrence);
        if (outcome == JobOutcome.Completed)
            logger.JobCompleted(job.Name, occurrence);
        else if (outcome == JobOutcome.GivenUp)
            logger.JobGivenUp(job.Name, occurrence, job.Options.MaxAttempts);
        return TimeSpan.Zero;
    }

    private TimeSpan Sleep(DateTimeOffset occurrence, TimeSpan left)
    {
        if (occurrence != _announced)
            logger.JobIsDue(job.Name, _announced = occurrence);

        // Rounded up, because a timer would not wait for a fraction of a millisecond.
        return left < LongestSleep ? TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds)) : LongestSleep;
    }
}
