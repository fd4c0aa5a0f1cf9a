using RedisLocking.Jobs;

namespace RedisLocking.Core.Locks.Jobs;

/// <summary>Detects a job that has moved from <c>AddCronJob</c> to another scheduler, which leaves the previous schedule in the job's record.</summary>
internal static class SuccessorSchedule
{
    /// <summary>Returns the schedule of the last run if another scheduler started it after the recorded schedule took effect, or else null.</summary>
    public static string? Find(JobStatus status)
    {
        if (status is not { Scheduler: { } recorded, StartedBy: { } starter } || status.LastStarted <= status.ScheduledSince)
            return null;

        var isSameScheduler = starter.Application == recorded.Application && starter.Environment == recorded.Environment;
        return isSameScheduler ? null : starter.Schedule;
    }
}
