using RedisLocking.Jobs;

namespace RedisLocking.Core.Locks.Jobs;

/// <summary>Provides the job record logic that all providers share.</summary>
internal static class JobRecords
{
    /// <summary>The time for which a record is retained after its last change. It's longer than the interval of a yearly job.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(400);

    /// <exception cref="NotSupportedException">The provider doesn't support jobs.</exception>
    public static IJobRecords From(ILockProvider locks) =>
        ProviderFeatures.From(locks).Jobs ?? throw new NotSupportedException($"{locks.GetType().Name} does not support jobs.");

    /// <summary>Returns the outcome of an occurrence that is already completed or superseded, or null otherwise. The attempt limit isn't checked.</summary>
    public static JobOutcome? GetFinalOutcome(this JobStatus status, DateTimeOffset occurrence)
    {
        if (occurrence == status.LastCompleted)
            return JobOutcome.AlreadyCompleted;
        return occurrence < status.LastStarted ? JobOutcome.Superseded : null;
    }
}
