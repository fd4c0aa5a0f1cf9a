using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>Represents the action that a <see cref="LockCoordinator"/> transition has chosen. It runs after the gate is released.</summary>
internal readonly record struct Step
{
    public static readonly Step Nothing;

    public enum Kind
    {
        Nothing,

        /// <summary>Records the metric for a caller that has joined the local queue.</summary>
        CountWaiter,

        /// <summary>Tries to acquire the lock without joining the queue in Redis (<c>acquire.lua</c>).</summary>
        Attempt,

        /// <summary>Joins the queue in Redis, or polls the state of the queue entry (<c>ask.lua</c>). Either can acquire the lock.</summary>
        Ask,

        /// <summary>Keeps the queue entry alive, and checks whether a poll is needed (<c>stay.lua</c>).</summary>
        Stay,

        /// <summary>Acquires the lock or joins the queue in Redis, in a batched call (<c>acquire.lua</c>).</summary>
        JoinInBatch,

        /// <summary>Removes the ID from the lock and its queue (<c>leave.lua</c>).</summary>
        Leave,

        /// <summary>Removes the ID with retries, because a delayed call might still add it.</summary>
        Sweep,

        /// <summary>Waits for replicas to acknowledge the acquisition.</summary>
        Acknowledge,

        /// <summary>Completes the wait of a caller with a new lease.</summary>
        Give,

        /// <summary>Releases the lock entry in Redis.</summary>
        Release,
    }

    public Kind What { get; private init; }

    public Hold? Hold { get; private init; }

    /// <summary>Gets the kind of handoff, for metrics, or null if the lock was free.</summary>
    public string? How { get; private init; }

    public RedisLease? Lease { get; private init; }

    public Waiter? Waiter { get; private init; }

    public string? Id { get; private init; }

    public bool Joins { get; private init; }

    /// <summary>Gets the number of local waiters ahead of a new waiter.</summary>
    public int InFront { get; private init; }

    public TimeSpan? Deadline { get; private init; }

    /// <summary>Gets the number of fencing tokens to fetch for the lock entry, in addition to the action.</summary>
    public int Tokens { get; init; }

    /// <summary>Gets the IDs of other permits that the token request also confirms.</summary>
    public string[]? OtherIds { get; init; }

    /// <summary>Gets the source that receives the result of the release of the entry's previous lease.</summary>
    public TaskCompletionSource<bool>? Answer { get; private init; }

    /// <summary>Gets the waiters to complete without a lease, in addition to the action.</summary>
    public List<Waiter>? Ended { get; init; }

    /// <summary>Gets the failure for the waiters in <see cref="Ended"/>. If it's null, they receive a conflict.</summary>
    public StoreFailure? Failure { get; init; }

    /// <summary>Gets the holder's remaining TTL to report with a conflict, if it's known.</summary>
    public TimeSpan? ExpiresIn { get; init; }

    public static Step CountWaiter(int inFront) => new() { What = Kind.CountWaiter, InFront = inFront };

    public static Step Attempt() => new() { What = Kind.Attempt };

    public static Step Ask(string id, bool joins, TimeSpan? deadline = null) =>
        new() { What = Kind.Ask, Id = id, Joins = joins, Deadline = deadline };

    public static Step Stay(string id) => new() { What = Kind.Stay, Id = id };

    public static Step JoinInBatch(string id) => new() { What = Kind.JoinInBatch, Id = id };

    public static Step Leave(string id) => new() { What = Kind.Leave, Id = id };

    public static Step Sweep(string id) => new() { What = Kind.Sweep, Id = id };

    public static Step Acknowledge(Hold hold, string? how) => new() { What = Kind.Acknowledge, Hold = hold, How = how };

    public static Step Give(Hold hold, RedisLease lease, Waiter waiter, string? how, TaskCompletionSource<bool>? answer) =>
        new() { What = Kind.Give, Hold = hold, Lease = lease, Waiter = waiter, How = how, Answer = answer };

    public static Step FetchTokens(Hold hold, int tokens) => new() { Hold = hold, Tokens = tokens };

    public static Step Release(Hold hold, TaskCompletionSource<bool>? answer) =>
        new() { What = Kind.Release, Hold = hold, Answer = answer };
}
