namespace RedisLocking;

/// <summary>A caller that waits for a lock while it holds others.</summary>
/// <param name="Name">The lock that the caller waits for.</param>
/// <param name="Holds">The locks that the caller holds in the meantime.</param>
/// <param name="Owner">The owner label of the request (<see cref="LeaseOptions.Owner"/>), or null if there is none.</param>
/// <param name="Machine">The machine of the caller's process.</param>
/// <param name="ProcessId">The id of that process.</param>
/// <param name="Waited">How long the caller has waited for this lock.</param>
public sealed record LockWait(LockName Name, IReadOnlyList<LockName> Holds, string? Owner, string Machine, int ProcessId, TimeSpan Waited)
{
    /// <summary>
    /// The holders of the lock that the caller waits for. At most <see cref="ILockAdministration.MaxHolders"/>. Filled by
    /// <see cref="ILockAdministration.ListWaitsAsync"/>, and empty in a <see cref="LockDeadlockException"/>.
    /// </summary>
    public IReadOnlyList<LockHolder> Holders { get; init; } = [];
}
