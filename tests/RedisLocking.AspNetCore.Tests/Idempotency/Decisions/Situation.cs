namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Describes the events that can affect the first request with an idempotency key, in the order in which they occur.</summary>
/// <param name="Start">The policy, and whether the handler starts.</param>
/// <param name="HasCommitted">Whether the endpoint first commits a write outside of its fenced transaction, if it has one.</param>
/// <param name="Discards">Whether the endpoint calls <c>DoNotKeepAnswer</c>.</param>
/// <param name="KeepsWithData">Whether the endpoint calls <c>KeepAnswerAsync</c>.</param>
/// <param name="Transaction">The outcome of the fenced transaction.</param>
/// <param name="Status">The status after the middleware that follows <c>UseIdempotency</c>. The endpoint sends 201. The policy doesn't store 203.</param>
/// <param name="Body">The body after that middleware.</param>
/// <param name="Interruption">What happens before that middleware returns.</param>
/// <param name="Store">How the store replies to an attempt to store the response.</param>
internal sealed record Situation(
    StartKind Start, bool HasCommitted, bool Discards, bool KeepsWithData, TransactionKind Transaction,
    int Status, BodyKind Body, InterruptionKind Interruption, StoreKind Store)
{
    public bool IsAtMostOnce => Start is not (StartKind.NoHandler or StartKind.Handler);

    public Situation WithoutCommit() => this with { HasCommitted = false };

    /// <summary>Gets every combination, each with a store that accepts the response.</summary>
    public static IEnumerable<Situation> All =>
        from start in Enum.GetValues<StartKind>()
        from hasCommitted in (bool[])[false, true]
        from discards in (bool[])[false, true]
        from keepsWithData in (bool[])[false, true]
        from transaction in Enum.GetValues<TransactionKind>()
        from status in (int[])[200, 201, 203, 422, 500, 503]
        from body in Enum.GetValues<BodyKind>()
        from interruption in Enum.GetValues<InterruptionKind>()
        select new Situation(start, hasCommitted, discards, keepsWithData, transaction, status, body, interruption, StoreKind.Accepts);
}

/// <summary>Specifies how a request starts. "Once" means <see cref="IdempotencyPolicy.AtMostOnce"/>, whose start record can be rejected or fail.</summary>
internal enum StartKind
{
    NoHandler,
    Handler,
    OnceNoHandler,
    OnceHandler,
    OnceRejected,
    OnceOutage,
}

internal enum TransactionKind
{
    None,
    Commits,
    CommitsLarge,
    Commits203,
    Returns422,
    FilterHidesFailure,
    HandlerThrows,
    CommitThrows,
    CommitOutage,
    CommitLost,
}

internal enum BodyKind
{
    Complete,
    Truncated,
    Forwarded,
}

internal enum InterruptionKind
{
    None,
    Disconnect,
    Loss,
    Abort,
    TimeoutAbort,
    LossAndTimeoutAbort,
}

internal enum StoreKind
{
    Accepts,
    Rejects,
    Outage,
}
