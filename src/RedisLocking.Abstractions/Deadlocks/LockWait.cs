namespace RedisLocking;

/// <summary>Represents a caller that waits for a lock while it holds others.</summary>
/// <param name="Name">The lock that the caller waits for.</param>
/// <param name="Holds">The locks that the caller holds while it waits.</param>
/// <param name="Owner">The owner label of the request (<see cref="LeaseOptions.Owner"/>), or null if there is none.</param>
/// <param name="Machine">The machine of the caller's process.</param>
/// <param name="ProcessId">The ID of the caller's process.</param>
/// <param name="Waited">How long the caller has waited for this lock.</param>
public sealed record LockWait(LockName Name, IReadOnlyList<LockName> Holds, string? Owner, string Machine, int ProcessId, TimeSpan Waited)
{
    /// <summary>
    /// Gets up to <see cref="ILockAdministration.MaxHolders"/> holders of the lock that the caller waits for. Only
    /// <see cref="ILockAdministration.ListWaitsAsync"/> populates this list. It's empty in a <see cref="LockDeadlockException"/>.
    /// </summary>
    public IReadOnlyList<LockHolder> Holders { get; init; } = [];
}
