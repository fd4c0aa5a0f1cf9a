namespace RedisLocking;

/// <summary>Describes a lease for administration purposes. None of these values can be used to access the lease.</summary>
/// <param name="LeaseId">The ID of the lease, as it appears in logs.</param>
/// <param name="Owner">The owner label (<see cref="LeaseOptions.Owner"/>), or null if there is none.</param>
/// <param name="Machine">The name of the holder's machine, or null if the lease is detached or its ID doesn't contain the name.</param>
/// <param name="ProcessId">The ID of the holder's process, or null if the lease is detached or its ID doesn't contain the process ID.</param>
/// <param name="IsDetached">Whether the lease is detached, which means that it belongs to a handle instead of a process.</param>
/// <param name="Mode">Whether the holder is a reader or the writer, or null if the lock isn't a reader-writer lock.</param>
/// <param name="Since">
/// The start time of the lease, or null if the lease ID doesn't contain it. For a detached lease, this is the time when it was detached,
/// according to the store's clock. For other leases, it's the time when the process requested the lock, according to the clock of that
/// process, so the time spent waiting is included. A Redis lock that passes between callers in one process retains its lease ID and this time,
/// so a busy lock can appear as old as one whose holder hangs.
/// </param>
/// <param name="ExpiresIn">The time until the lease expires if it is not renewed, or null if it does not expire.</param>
public sealed record LockHolder(
    string LeaseId, string? Owner, string? Machine, int? ProcessId, bool IsDetached, LockMode? Mode, DateTimeOffset? Since, TimeSpan? ExpiresIn);
