using RedisLocking.Jobs;

namespace RedisLocking.Core.Locks.Jobs;

/// <summary>The answer to the wish to run an occurrence.</summary>
/// <param name="Attempt">The number of the attempt that has begun. 0 if none has.</param>
/// <param name="Refusal">Why no attempt has begun. Null if one has.</param>
internal readonly record struct JobStart(int Attempt, JobOutcome? Refusal)
{
    public static JobStart Of(int attempt) => new(attempt, Refusal: null);

    public static JobStart Refused(JobOutcome why) => new(Attempt: 0, why);
}
