using Microsoft.Extensions.Logging;

namespace RedisLocking.Core.Locks.Jobs;

/// <summary>Defines the log messages for jobs, which are written in the category of their provider.</summary>
internal static partial class JobLog
{
    [LoggerMessage(
        41,
        LogLevel.Warning,
        "Job '{Job}' of {Application} does not run for {Occurrence:u}, because {OtherApplication} has started a job of that name. "
        + "If they are different jobs, give them different names. If they are one job, give both the same JobOptions.Scheduler",
        EventName = "JobIsTaken")]
    public static partial void JobStartedByOtherApplication(
        this ILogger logger, LockName job, string application, DateTimeOffset occurrence, string otherApplication);
}
