using RedisLocking.Jobs;

namespace RedisLocking.Core.Locks.Jobs;

/// <summary>Represents the result of a request to start an occurrence.</summary>
/// <param name="Attempt">The number of the attempt that started, or 0 if none started.</param>
/// <param name="Rejection">The reason why no attempt started, or null if one started.</param>
internal readonly record struct JobStart(int Attempt, JobOutcome? Rejection)
{
    public static JobStart Started(int attempt) => new(attempt, Rejection: null);

    public static JobStart Rejected(JobOutcome reason) => new(Attempt: 0, reason);
}
