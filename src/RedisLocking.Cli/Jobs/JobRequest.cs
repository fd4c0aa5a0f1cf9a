using RedisLocking.Jobs;

namespace RedisLocking.Cli.Jobs;

/// <summary>Represents a request from <c>redislock run --cron</c> to run one scheduled occurrence of a job.</summary>
/// <param name="Occurrence">The occurrence.</param>
/// <param name="MaxAttempts">The maximum number of attempts across all hosts.</param>
/// <param name="Scheduler">The application and its schedule, as stored in the record of the job.</param>
internal sealed record JobRequest(Occurrence Occurrence, int MaxAttempts, JobScheduler Scheduler);
