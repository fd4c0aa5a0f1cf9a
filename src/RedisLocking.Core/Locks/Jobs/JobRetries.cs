using RedisLocking.Jobs;

namespace RedisLocking.Core.Locks.Jobs;

/// <summary>Validates an operator's request to retry an occurrence, and describes its rejection.</summary>
internal static class JobRetries
{
    public static void ThrowIfInvalid(LockName name, DateTimeOffset occurrence, int attempts)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentOutOfRangeException.ThrowIfNegative(attempts);
        Occurrences.ThrowIfInvalid(occurrence, name);
    }

    /// <summary>Returns the reason why a retry was rejected, or null if it was accepted.</summary>
    public static string? FindRejectionReason(JobRetryOutcome outcome) => outcome switch
    {
        JobRetryOutcome.Accepted => null,
        JobRetryOutcome.AlreadyCompleted => "The occurrence is already complete.",
        JobRetryOutcome.Superseded => "A later occurrence has started, so this one no longer runs.",
        JobRetryOutcome.NotStarted => "The occurrence has never started. Check the name of the job.",
        JobRetryOutcome.Running => "An attempt was still running.",
        _ => "The number of attempts has changed. Check the state of the job before you retry it again.",
    };
}
