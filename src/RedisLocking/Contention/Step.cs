using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>The action that a transition of <see cref="LockCoordinator"/> has decided on. It runs after the gate was released.</summary>
internal readonly record struct Step
{
    public static readonly Step Nothing;

    public enum Kind
    {
        Nothing,
        CountWaiter,
        Attempt,
        Ask,
        Stay,
        JoinInBatch,
        Leave,
        Sweep,
        Acknowledge,
        Give,
        Release,
    }

    public Kind What { get; private init; }

    public Hold? Hold { get; private init; }

    /// <summary>How the lock was granted. Null if it was free.</summary>
    public string? How { get; private init; }

    public RedisLease? Lease { get; private init; }

    public Waiter? Waiter { get; private init; }

    public string? Id { get; private init; }

    public bool Joins { get; private init; }

    /// <summary>The local waiters in front of a new one.</summary>
    public int InFront { get; private init; }

    public TimeSpan? Deadline { get; private init; }

    /// <summary>The number of tokens to fetch for the hold, in addition to the action.</summary>
    public int Tokens { get; init; }

    /// <summary>The IDs of other permits that the request for tokens also confirms.</summary>
    public string[]? OtherIds { get; init; }

    /// <summary>The answer to the release of the last lease of the hold.</summary>
    public TaskCompletionSource<bool>? Answer { get; private init; }

    /// <summary>Waiters that end without a lease, in addition to the action.</summary>
    public List<Waiter>? Ended { get; init; }

    /// <summary>The failure that they get. If it is null, they get a conflict.</summary>
    public StoreFailure? Failure { get; init; }

    /// <summary>The remaining TTL of the holder in that conflict, if it is known.</summary>
    public TimeSpan? ExpiresIn { get; init; }

    public static Step CountWaiter(int inFront) => new() { What = Kind.CountWaiter, InFront = inFront };

    public static Step Attempt() => new() { What = Kind.Attempt };

    public static Step Ask(string id, bool joins, TimeSpan? deadline = null) => new() { What = Kind.Ask, Id = id, Joins = joins, Deadline = deadline };

    public static Step Stay(string id) => new() { What = Kind.Stay, Id = id };

    public static Step JoinInBatch(string id) => new() { What = Kind.JoinInBatch, Id = id };

    public static Step Leave(string id) => new() { What = Kind.Leave, Id = id };

    public static Step Sweep(string id) => new() { What = Kind.Sweep, Id = id };

    public static Step Acknowledge(Hold hold, string? how) => new() { What = Kind.Acknowledge, Hold = hold, How = how };

    public static Step Give(Hold hold, RedisLease lease, Waiter waiter, string? how, TaskCompletionSource<bool>? answer) =>
        new() { What = Kind.Give, Hold = hold, Lease = lease, Waiter = waiter, How = how, Answer = answer };

    public static Step FetchTokens(Hold hold, int tokens) => new() { Hold = hold, Tokens = tokens };

    public static Step Release(Hold hold, TaskCompletionSource<bool>? answer) => new() { What = Kind.Release, Hold = hold, Answer = answer };
}
