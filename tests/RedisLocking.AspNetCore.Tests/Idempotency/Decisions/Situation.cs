namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>All that can happen to the first request of a key, in the order in which it happens.</summary>
/// <param name="Start">The policy, and whether the handler begins.</param>
/// <param name="Discards">Whether the endpoint calls <c>DoNotKeepAnswer</c>.</param>
/// <param name="KeepsWithData">Whether the endpoint calls <c>KeepAnswerAsync</c>.</param>
/// <param name="Transaction">What becomes of the fenced transaction.</param>
/// <param name="Status">The status after the middleware that follows <c>UseIdempotency</c>. The endpoint sends 201. The policy does not keep 203.</param>
/// <param name="Body">The body after that middleware.</param>
/// <param name="Interruption">What happens before that middleware returns.</param>
/// <param name="Store">The reply of the store, if it is asked to keep the answer.</param>
internal sealed record Situation(
    StartKind Start, bool Discards, bool KeepsWithData, TransactionKind Transaction,
    int Status, BodyKind Body, InterruptionKind Interruption, StoreKind Store)
{
    public bool IsAtMostOnce => Start is not (StartKind.NoHandler or StartKind.Handler);

    /// <summary>Every combination, each with a store that accepts.</summary>
    public static IEnumerable<Situation> All =>
        from start in Enum.GetValues<StartKind>()
        from discards in (bool[])[false, true]
        from keepsWithData in (bool[])[false, true]
        from transaction in Enum.GetValues<TransactionKind>()
        from status in (int[])[200, 201, 203, 422, 500]
        from body in Enum.GetValues<BodyKind>()
        from interruption in Enum.GetValues<InterruptionKind>()
        select new Situation(start, discards, keepsWithData, transaction, status, body, interruption, StoreKind.Accepts);
}

/// <summary>"Once" is <see cref="IdempotencyPolicy.AtMostOnce"/>, whose record of the start can be refused or fail.</summary>
internal enum StartKind
{
    NoHandler,
    Handler,
    OnceNoHandler,
    OnceHandler,
    OnceRefused,
    OnceOutage,
}

internal enum TransactionKind
{
    None,
    Commits,
    CommitsLarge,
    Commits203,
    Answers422,
    FilterHidesFailure,
    HandlerThrows,
    CommitThrows,
    CommitOutage,
    CommitLost,
}

internal enum BodyKind
{
    Whole,
    CutOff,
    PassedOn,
}

internal enum InterruptionKind
{
    None,
    HangUp,
    Loss,
    Abort,
    TimeoutAbort,
    LossAndTimeoutAbort,
}

internal enum StoreKind
{
    Accepts,
    Refuses,
    Outage,
}
