using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;

namespace RedisLocking.Server.Jobs;

/// <summary>The progress of a job.</summary>
/// <param name="Name">The name of the job and of its mutex.</param>
/// <param name="Now">The current time of the store.</param>
/// <param name="LastStarted">The latest occurrence that has started. Null if there is none.</param>
/// <param name="Attempts">The number of attempts for that occurrence, including one that is running.</param>
/// <param name="LastCompleted">The latest occurrence that is complete. Null if there is none.</param>
/// <param name="LastSuccess">The time when that occurrence was completed.</param>
/// <param name="StartedBy">The scheduler of the last attempt, or null if that attempt didn't specify one.</param>
internal sealed record JobAnswer(
    string Name, DateTimeOffset Now, DateTimeOffset? LastStarted, int Attempts, DateTimeOffset? LastCompleted, DateTimeOffset? LastSuccess,
    SchedulerAnswer? StartedBy)
{
    /// <summary>Whether an operator has allowed another attempt for the latest occurrence, and that attempt hasn't started yet.</summary>
    public bool IsRetryRequested { get; init; }

    /// <summary>The extra run that an administrator last requested. Null if there is none.</summary>
    public RequestedRunResponse? LastRequestedRun { get; init; }

    /// <summary>The number of requested runs that have started.</summary>
    public int RequestedRunCount { get; init; }

    public static JobAnswer From(LockName name, JobStatus status) =>
        new(name.Value, status.Now, status.LastStarted, status.Attempts, status.LastCompleted, status.LastSuccess, SchedulerAnswer.From(status.StartedBy))
        {
            IsRetryRequested = status.IsRetryRequested,
            LastRequestedRun = RequestedRunResponse.From(status.LastRequestedRun),
            RequestedRunCount = status.RequestedRunCount,
        };
}

/// <summary>The application that starts a job, and its schedule.</summary>
/// <param name="Application">The name of the application.</param>
/// <param name="Environment">The environment of the application, or null if it wasn't specified.</param>
/// <param name="Schedule">The cron expression and time zone, or null if they weren't specified.</param>
internal sealed record SchedulerAnswer(string Application, string? Environment, string? Schedule)
{
    public static SchedulerAnswer? From(JobScheduler? scheduler) =>
        scheduler is null ? null : new(scheduler.Application, scheduler.Environment, scheduler.Schedule);
}

/// <summary>The attempt that was started, or the reason why the occurrence must not run.</summary>
internal sealed record JobStartAnswer
{
    private const string AlreadyCompleted = "already-completed";
    private const string Superseded = "superseded";
    private const string GivenUp = "given-up";

    /// <summary>The number of the attempt, starting at 1. Run the job only if this property is present.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Attempt { get; init; }

    /// <summary>The reason why no attempt was started: the occurrence is complete, a later one has started, or no attempts remain.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    [AllowedValues(AlreadyCompleted, Superseded, GivenUp)]
    public string? Outcome { get; init; }

    public static JobStartAnswer From(JobStart start) => start switch
    {
        StartedAttempt attempt => new() { Attempt = attempt.Number },
        JobOutcome.AlreadyCompleted => new() { Outcome = AlreadyCompleted },
        JobOutcome.Superseded => new() { Outcome = Superseded },
        JobOutcome => new() { Outcome = GivenUp },
    };
}
