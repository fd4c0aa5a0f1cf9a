using System.Diagnostics;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Specifies how far the first request with an idempotency key has progressed.</summary>
internal enum AnswerStage : byte
{
    BeforeHandler,
    InHandler,

    /// <summary>The response was written in the fenced transaction. If the commit fails, it's unknown whether the response is stored.</summary>
    Committing,

    /// <summary>The fenced transaction is committed, so the response is valid even if the lock is lost.</summary>
    Committed,

    /// <summary>A filter responded instead of the handler, and the transaction was committed without that response.</summary>
    CommittedBeforeHandler,

    /// <summary>The response is suppressed, because <c>AtMostOnce</c> couldn't record the start or the fenced transaction failed.</summary>
    HeldBack,
}

/// <summary>Specifies why a response is discarded.</summary>
internal enum DiscardReason : byte
{
    None,

    /// <summary>The request changed nothing, so a retry can run unless the policy forbids it.</summary>
    NoEffect,

    /// <summary>A newer request has started, or a lock was lost.</summary>
    Outdated,

    /// <summary>The idempotency store or the database is unavailable.</summary>
    Outage,
}

/// <summary>Specifies what was written together with the endpoint's data.</summary>
internal enum DataCopy : byte
{
    None,

    /// <summary>The endpoint stored a response. Only the endpoint knows whether that response was committed.</summary>
    ByEndpoint,

    /// <summary>The fenced transaction contains the complete response.</summary>
    FencedAnswer,

    /// <summary>The fenced transaction contains only the status, because the response is too large.</summary>
    FencedStatus,
}

/// <summary>Represents the state of a running request's response. Each method returns the next state and asserts that the transition is valid.</summary>
/// <remarks>
/// <code>
///   BeforeHandler ──► InHandler ──► Committing ──► Committed
///        │
///        └──► CommittedBeforeHandler
/// </code>
/// A stage can be skipped, and each stage can be followed by Suppressed, which is final. Middleware that calls the endpoint again
/// does not move the stage back.
/// </remarks>
internal readonly record struct AnswerState(AnswerStage Stage, DiscardReason Reason, DataCopy Copy)
{
    // The tests set this switch to enable the assertions in the release build. Without the switch, the JIT removes them.
    private static readonly bool Asserts = AppContext.TryGetSwitch("RedisLocking.Asserts", out var isOn) && isOn;

    public bool IsHeldBack => Stage is AnswerStage.HeldBack;

    public bool IsCommitted => Stage is AnswerStage.Committed or AnswerStage.CommittedBeforeHandler;

    public bool IsInTransaction => Copy is DataCopy.FencedAnswer or DataCopy.FencedStatus;

    private bool IsConsistent =>
        IsHeldBack == (Reason is DiscardReason.Outdated or DiscardReason.Outage)
        && (IsInTransaction ? Stage is AnswerStage.Committing or AnswerStage.Committed or AnswerStage.HeldBack : Stage is not AnswerStage.Committing);

    public AnswerState BeginHandler() => Stage switch
    {
        AnswerStage.BeforeHandler => MoveTo(this with { Stage = AnswerStage.InHandler }),
        AnswerStage.CommittedBeforeHandler => MoveTo(this with { Stage = AnswerStage.Committed }),
        _ => this,
    };

    public AnswerState Discard() => IsHeldBack ? this : MoveTo(this with { Reason = DiscardReason.NoEffect });

    public AnswerState KeepByEndpoint() => IsInTransaction ? this : MoveTo(this with { Copy = DataCopy.ByEndpoint });

    public AnswerState WriteInTransaction(bool hasBody) => MoveTo(this with
    {
        Stage = IsCommitted ? AnswerStage.Committed : AnswerStage.Committing,
        Copy = hasBody ? DataCopy.FencedAnswer : DataCopy.FencedStatus,
    });

    public AnswerState Commit() => MoveTo(this with
    {
        Stage = Stage is AnswerStage.BeforeHandler or AnswerStage.CommittedBeforeHandler ? AnswerStage.CommittedBeforeHandler : AnswerStage.Committed,
    });

    public AnswerState HoldBack(DiscardReason reason) => MoveTo(this with { Stage = AnswerStage.HeldBack, Reason = reason });

    private static bool IsLegal(AnswerStage from, AnswerStage to) => from == to || (from, to) switch
    {
        (AnswerStage.HeldBack, _) => false,
        (_, AnswerStage.HeldBack) => true,
        (_, AnswerStage.InHandler or AnswerStage.CommittedBeforeHandler) => from is AnswerStage.BeforeHandler,
        (_, AnswerStage.Committing) => from is AnswerStage.BeforeHandler or AnswerStage.InHandler,
        (_, AnswerStage.Committed) => from is not AnswerStage.BeforeHandler,
        _ => false,
    };

    private AnswerState MoveTo(AnswerState next) => Asserts && !(IsLegal(Stage, next.Stage) && next.IsConsistent)
        ? throw new UnreachableException($"Invalid response state transition from {this} to {next}.")
        : next;
}
