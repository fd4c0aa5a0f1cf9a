namespace RedisLocking;

/// <summary>Describes a waiter in the queue of a lock for administration purposes.</summary>
/// <param name="Owner">
/// The owner label (<see cref="LeaseOptions.Owner"/>), or null if there is none. If a process waits on behalf of multiple callers, this is
/// the label of the first caller.
/// </param>
/// <param name="Machine">The name of the waiter's machine, or null if the waiter's ID doesn't contain it.</param>
/// <param name="ProcessId">The ID of the waiting process, or null if the waiter's ID doesn't contain it.</param>
/// <param name="Mode">Whether the waiter is a reader or a writer, or null if the lock isn't a reader-writer lock.</param>
/// <param name="Since">The time when the wait started, according to the waiter's clock, or null if it's unknown.</param>
public sealed record QueuedWaiter(string? Owner, string? Machine, int? ProcessId, LockMode? Mode, DateTimeOffset? Since);
