using RedisLocking.Jobs;

namespace RedisLocking.Core.Locks.Jobs;

/// <summary>What the records of all providers have in common.</summary>
internal static class JobRecords
{
    /// <summary>How long a record lasts after its last change: longer than a yearly job pauses.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(400);

    /// <exception cref="NotSupportedException">The provider has no jobs.</exception>
    public static IJobRecords Of(ILockProvider locks) =>
        ProviderFeatures.Of(locks).Jobs ?? throw new NotSupportedException($"{locks.GetType().Name} has no jobs.");

    /// <summary>Why the occurrence will never run again. Null if it may.</summary>
    public static JobOutcome? OutcomeOf(this JobStatus status, DateTimeOffset occurrence) =>
        occurrence == status.LastCompleted ? JobOutcome.AlreadyCompleted
        : occurrence < status.LastStarted ? JobOutcome.Superseded
        : null;
}
