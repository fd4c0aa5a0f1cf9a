namespace RedisLocking.Jobs;

/// <summary>Represents a cron job that the application has registered.</summary>
/// <param name="Name">The name in the store, including the application's prefix.</param>
/// <param name="Schedule">The schedule.</param>
/// <param name="Scheduler">The application, the schedule and the job's type, in the form in which the job record stores them.</param>
/// <param name="Options">The options.</param>
/// <param name="Work">The application's code.</param>
internal sealed record CronJob(LockName Name, CronSchedule Schedule, JobScheduler Scheduler, CronJobOptions Options, ScopedJob Work);
