using RedisLocking.Jobs;

namespace RedisLocking.Core.Locks.Jobs;

/// <summary>Represents the result of a request to start an occurrence: the attempt that started, or the reason why none started.</summary>
internal union JobStart(StartedAttempt, JobOutcome);

/// <summary>Represents an attempt that the job's record has counted.</summary>
/// <param name="Number">The number of the attempt, starting at 1.</param>
internal sealed record StartedAttempt(int Number);
