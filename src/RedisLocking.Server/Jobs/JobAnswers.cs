using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;

namespace RedisLocking.Server.Jobs;

/// <summary>The progress of a job.</summary>
/// <param name="Name">The name of the job and of its mutex.</param>
/// <param name="Now">The store's clock.</param>
/// <param name="LastStarted">The latest occurrence that has started. Null if there is none.</param>
/// <param name="Attempts">The number of attempts for that occurrence, including one that is running.</param>
/// <param name="LastCompleted">The latest occurrence that is complete. Null if there is none.</param>
/// <param name="LastSuccess">When it was completed.</param>
/// <param name="StartedBy">The scheduler of the last attempt. Null if that attempt named none.</param>
internal sealed record JobAnswer(
    string Name, DateTimeOffset Now, DateTimeOffset? LastStarted, int Attempts, DateTimeOffset? LastCompleted, DateTimeOffset? LastSuccess,
    SchedulerAnswer? StartedBy)
{
    public static JobAnswer Of(LockName name, JobStatus status) =>
        new(name.Value, status.Now, status.LastStarted, status.Attempts, status.LastCompleted, status.LastSuccess, SchedulerAnswer.Of(status.StartedBy));
}

/// <summary>The application that starts a job, and its schedule.</summary>
/// <param name="Application">The name of the application.</param>
/// <param name="Environment">Its environment. Null if it named none.</param>
/// <param name="Schedule">Its cron expression and time zone. Null if it named none.</param>
internal sealed record SchedulerAnswer(string Application, string? Environment, string? Schedule)
{
    public static SchedulerAnswer? Of(JobScheduler? scheduler) =>
        scheduler is null ? null : new(scheduler.Application, scheduler.Environment, scheduler.Schedule);
}

/// <summary>Either the attempt that has begun, or why the occurrence must not run.</summary>
internal sealed record JobStartAnswer
{
    private const string AlreadyCompleted = "already-completed", Superseded = "superseded", GivenUp = "given-up";

    /// <summary>The number of the attempt, from 1. Do the work only if it is present.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Attempt { get; init; }

    /// <summary>Why no attempt has begun: the occurrence is complete, a later one has started, or its attempts are used up.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    [AllowedValues(AlreadyCompleted, Superseded, GivenUp)]
    public string? Outcome { get; init; }

    public static JobStartAnswer Of(JobStart start) => start.Refusal switch
    {
        null => new() { Attempt = start.Attempt },
        JobOutcome.AlreadyCompleted => new() { Outcome = AlreadyCompleted },
        JobOutcome.Superseded => new() { Outcome = Superseded },
        _ => new() { Outcome = GivenUp },
    };
}
