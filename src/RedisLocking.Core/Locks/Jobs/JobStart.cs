using RedisLocking.Jobs;

namespace RedisLocking.Core.Locks.Jobs;

/// <summary>Represents the result of a request to start an occurrence.</summary>
/// <param name="Attempt">The number of the attempt that started, or 0 if none started.</param>
/// <param name="Refusal">The reason why no attempt started, or null if one started.</param>
internal readonly record struct JobStart(int Attempt, JobOutcome? Refusal)
{
    public static JobStart Of(int attempt) => new(attempt, Refusal: null);

    public static JobStart Refused(JobOutcome why) => new(Attempt: 0, why);
}
