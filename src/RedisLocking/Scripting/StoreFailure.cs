using RedisLocking.Availability;

namespace RedisLocking.Scripting;

/// <summary>
/// The exception that is thrown internally when a call to the store failed or its outcome is unknown. Callers receive a
/// <see cref="LockUnavailableException"/> instead.
/// </summary>
internal sealed class StoreFailure : Exception
{
    public StoreFailure(string message, bool mayHaveRun, Exception? innerException)
        : base(message, innerException) => MayHaveRun = mayHaveRun;

    /// <summary>
    /// Gets a description of a problem with the lock itself, which follows the lock name in a message. Null if the problem is with the store.
    /// </summary>
    public string? LockProblem { get; init; }

    /// <summary>
    /// Gets a value indicating whether the lock is held as a different lock type than the one requested (<c>other_kind</c> in
    /// <c>Scripting/layout.lua</c>).
    /// </summary>
    public bool IsOtherKind { get; init; }

    /// <summary>Gets a value indicating whether Redis reported that the call's session no longer exists.</summary>
    public bool IsSessionOver { get; init; }

    /// <summary>Gets a value indicating whether too few replicas acknowledge writes, so that a retry should wait for them.</summary>
    public bool LacksReplicas { get; init; }

    /// <summary>Gets a value indicating whether the call wasn't sent, because the eviction policy of the server can't protect a lock.</summary>
    public bool WouldBeEvicted { get; init; }

    /// <summary>Gets a value indicating whether a retry would fail in the same way, because Redis rejects the call or a key has an unexpected value.</summary>
    public bool IsPermanent { get; init; }

    /// <summary>
    /// Gets a value indicating whether the call only lacks a timely reply, which a starved thread pool can cause too. False if an error, such as a
    /// refused connection, shows that Redis is unavailable.
    /// </summary>
    public bool MayBeLocal { get; init; }

    /// <summary>Gets or sets how waiting in the backlog of an outage has contributed to the failure.</summary>
    public BacklogEffect BacklogEffect { get; set; }

    /// <summary>Gets a value indicating whether the script might have run, or might still run if a packet is delayed.</summary>
    public bool MayHaveRun { get; }

    /// <summary>
    /// Creates the failure for a call that was prepared before the server gained or lost its hash slots. The call isn't rebuilt, because it can contain
    /// the keys of multiple locks, and a Cluster needs a separate call for each lock.
    /// </summary>
    public static StoreFailure CreateSlotsChanged() => new("the server has just gained or lost its hash slots", mayHaveRun: false, innerException: null);

    /// <summary>Returns a copy of this failure for a call whose previous attempt might have run.</summary>
    public StoreFailure WithUnknownOutcome() => new(Message, mayHaveRun: true, InnerException)
    {
        LockProblem = LockProblem,
        IsOtherKind = IsOtherKind,
        IsSessionOver = IsSessionOver,
        LacksReplicas = LacksReplicas,
        IsPermanent = IsPermanent,
        MayBeLocal = MayBeLocal,
    };
}
