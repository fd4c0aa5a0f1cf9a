namespace RedisLocking.Jobs;

/// <summary>Describes an extra run that <see cref="ILockAdministration.RequestJobRunAsync"/> has requested. The times follow the store's clock.</summary>
/// <param name="State">The state of the run.</param>
/// <param name="RequestedAt">The time of the latest request for the run.</param>
/// <param name="StartedAt">The time when the run started, or null if it hasn't started.</param>
/// <param name="FinishedAt">The time when the run finished, or null if it hasn't finished, or if a crash or a lost lease has interrupted it.</param>
public sealed record RequestedRun(RequestedRunState State, DateTimeOffset RequestedAt, DateTimeOffset? StartedAt, DateTimeOffset? FinishedAt);
