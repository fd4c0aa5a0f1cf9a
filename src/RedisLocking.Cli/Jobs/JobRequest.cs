using RedisLocking.Jobs;

namespace RedisLocking.Cli.Jobs;

/// <summary>The occurrence that the command line asks to run.</summary>
/// <param name="Occurrence">The occurrence.</param>
/// <param name="MaxAttempts">How often all hosts together may start it.</param>
/// <param name="Scheduler">The work and its schedule, as the record of the job keeps them.</param>
internal sealed record JobRequest(Occurrence Occurrence, int MaxAttempts, JobScheduler Scheduler);
