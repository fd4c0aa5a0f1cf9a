using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Acquisition;

/// <summary>Represents the action that a <see cref="LockCoordinator"/> transition has chosen. It runs after the gate is released.</summary>
/// <remarks>
/// <para>
/// A <em>transition</em> changes the coordinator's state under an in-process lock (the <em>gate</em>), where it must not perform I/O. A <em>lock entry</em>
/// is one acquisition of the lock in Redis, which consecutive leases in this process can share.
/// </para>
/// <para>
/// Each factory method sets the properties that its action needs. Any step can also fetch fencing tokens (<see cref="TokenCount"/>) and reject
/// waiters (<see cref="RejectedWaiters"/>), even if its action is <see cref="StepAction.None"/>.
/// </para>
/// </remarks>
internal readonly record struct Step
{
    public static readonly Step None;

    public enum StepAction
    {
        None,

        /// <summary>Records the metric for a caller that has joined the local queue.</summary>
        RecordWaiterMetric,

        /// <summary>Tries to acquire the lock without joining the queue in Redis (<c>acquire.lua</c>).</summary>
        Attempt,

        /// <summary>Removes the lease ID of a lost attempt with retries, and makes another attempt within the same deadline.</summary>
        RetryAttempt,

        /// <summary>Joins the queue in Redis, or polls the state of the queue entry (<c>ask.lua</c>). Either can acquire the lock.</summary>
        Poll,

        /// <summary>Keeps the queue entry alive, and checks whether a poll is needed (<c>stay.lua</c>).</summary>
        KeepAlive,

        /// <summary>Acquires the lock or joins the queue in Redis, in a batched call (<c>acquire.lua</c>).</summary>
        JoinInBatch,

        /// <summary>Removes the lease ID from the lock and its queue (<c>leave.lua</c>).</summary>
        Leave,

        /// <summary>Removes the lease ID with retries, because a delayed call might still add it.</summary>
        LeaveWithRetries,

        /// <summary>Waits for replicas to acknowledge the acquisition.</summary>
        Acknowledge,

        /// <summary>Waits without the lock until enough replicas respond again.</summary>
        WaitForReplicas,

        /// <summary>Completes the wait of a caller with a new lease.</summary>
        DeliverLease,

        /// <summary>Releases the lock entry in Redis.</summary>
        Release,
    }

    public StepAction Action { get; private init; }

    public LockEntry? Entry { get; private init; }

    /// <summary>Gets the kind of handoff, for metrics, or null if the lock was free.</summary>
    public string? HandoffKind { get; private init; }

    public RedisLease? Lease { get; private init; }

    public Waiter? Waiter { get; private init; }

    /// <summary>Gets the lease ID, which identifies the coordinator in Redis both as a waiter and as a holder.</summary>
    public string? LeaseId { get; private init; }

    /// <summary>Gets whether a poll adds the lease ID to the queue in Redis. If not, it checks an ID that already joined, and can accept a handoff.</summary>
    public bool JoinsQueue { get; private init; }

    /// <summary>Gets the number of local waiters ahead of a new waiter.</summary>
    public int WaitersAhead { get; private init; }

    /// <summary>Gets the deadline of a poll that retries a failed call, or null if the poll has the full timeout.</summary>
    public TimeSpan? Deadline { get; private init; }

    /// <summary>Gets the number of fencing tokens to fetch for the lock entry, in addition to the action.</summary>
    public int TokenCount { get; init; }

    /// <summary>Gets the IDs of other permits that the token request also confirms.</summary>
    public string[]? OtherIds { get; init; }

    /// <summary>Gets the source that receives the result of the release of the entry's previous lease.</summary>
    public TaskCompletionSource<bool>? ReleaseResult { get; private init; }

    /// <summary>Gets the waiters to complete without a lease, in addition to the action.</summary>
    public List<Waiter>? RejectedWaiters { get; init; }

    /// <summary>Gets the failure for the waiters in <see cref="RejectedWaiters"/>. If it's null, they receive a conflict.</summary>
    public StoreFailure? Failure { get; init; }

    /// <summary>Gets whether callers start to wait for Redis to recover from <see cref="Failure"/>, which is then logged.</summary>
    public bool StartsOutage { get; init; }

    /// <summary>Gets the holder's remaining TTL to report with a conflict, if it's known.</summary>
    public TimeSpan? ExpiresIn { get; init; }

    public static Step RecordWaiterMetric(int waitersAhead) => new() { Action = StepAction.RecordWaiterMetric, WaitersAhead = waitersAhead };

    public static Step Attempt() => new() { Action = StepAction.Attempt };

    public static Step RetryAttempt(string lostId) => new() { Action = StepAction.RetryAttempt, LeaseId = lostId };

    public static Step Poll(string leaseId, bool joinsQueue, TimeSpan? deadline = null) =>
        new() { Action = StepAction.Poll, LeaseId = leaseId, JoinsQueue = joinsQueue, Deadline = deadline };

    public static Step KeepAlive(string leaseId) => new() { Action = StepAction.KeepAlive, LeaseId = leaseId };

    public static Step JoinInBatch(string leaseId) => new() { Action = StepAction.JoinInBatch, LeaseId = leaseId };

    public static Step Leave(string leaseId) => new() { Action = StepAction.Leave, LeaseId = leaseId };

    public static Step LeaveWithRetries(string leaseId) => new() { Action = StepAction.LeaveWithRetries, LeaseId = leaseId };

    public static Step Acknowledge(LockEntry entry, string? handoffKind) => new() { Action = StepAction.Acknowledge, Entry = entry, HandoffKind = handoffKind };

    public static Step WaitForReplicas(string leaseId) => new() { Action = StepAction.WaitForReplicas, LeaseId = leaseId };

    public static Step DeliverLease(LockEntry entry, RedisLease lease, Waiter waiter, string? handoffKind, TaskCompletionSource<bool>? releaseResult) =>
        new() { Action = StepAction.DeliverLease, Entry = entry, Lease = lease, Waiter = waiter, HandoffKind = handoffKind, ReleaseResult = releaseResult };

    /// <summary>Creates a step that only fetches fencing tokens. Its action is <see cref="StepAction.None"/>, but it must still be run.</summary>
    public static Step FetchTokens(LockEntry entry, int tokenCount) => new() { Entry = entry, TokenCount = tokenCount };

    public static Step Release(LockEntry entry, TaskCompletionSource<bool>? releaseResult) =>
        new() { Action = StepAction.Release, Entry = entry, ReleaseResult = releaseResult };
}
