using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;

namespace RedisLocking.Hosting.Tests.Deployments;

/// <summary>Simulates a version 0.3.0 host, which records no scheduler, resumes any incomplete occurrence, and applies its schedule retroactively.</summary>
internal sealed class OldScheduler(ILockProvider locks, LockName name, CronSchedule schedule, MissedRuns rule, TimeProvider time)
{
    private readonly IJobRecords _records = JobRecords.From(locks);
    private readonly DateTimeOffset _started = time.GetUtcNow();

    public async Task RunDueAsync(Action<JobRun> work)
    {
        while (true)
        {
            var status = await _records.RegisterAsync(name, default);
            if (ChooseOccurrence(status) is not { } occurrence)
                return;

            await using var lease = await locks.Mutex(name).AcquireAsync(Timeout.InfiniteTimeSpan);
            var attempt = await _records.BeginAsync(JobLease.From(lease), occurrence, int.MaxValue, scheduler: null, default);
            if (attempt is { Rejection: null } start)
            {
                work(new JobRun(occurrence, start.Attempt, lease));
                await _records.CompleteAsync(JobLease.From(lease), occurrence, default);
            }
        }
    }

    private DateTimeOffset? ChooseOccurrence(JobStatus status)
    {
        var isLastRunIncomplete = status.LastStarted != status.LastCompleted;
        if (isLastRunIncomplete)
            return status.LastStarted;

        var earliestStart = status.Registered < _started ? status.Registered.Value : _started;
        var first = schedule.GetNext(status.LastStarted ?? earliestStart);
        if (first > status.Now)
            return null;
        return rule == MissedRuns.RunAll ? first : schedule.GetLatest(status.Now);
    }
}
