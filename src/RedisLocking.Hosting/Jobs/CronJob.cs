namespace RedisLocking.Jobs;

/// <summary>A cron job as the application has registered it.</summary>
/// <param name="Name">The name in the store, with the application's prefix.</param>
/// <param name="Schedule">The occurrences.</param>
/// <param name="Scheduler">The application and the schedule, as the record keeps them.</param>
/// <param name="Options">The options.</param>
/// <param name="Work">The application's code.</param>
internal sealed record CronJob(LockName Name, CronSchedule Schedule, JobScheduler Scheduler, CronJobOptions Options, ScopedJob Work);
