using System.Diagnostics;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>How far the first request of a key has come.</summary>
internal enum AnswerStage : byte
{
    BeforeHandler,
    InHandler,

    /// <summary>The answer is written in the fenced transaction. If the commit fails, it is unknown whether the answer is stored.</summary>
    Committing,

    /// <summary>The fenced transaction is committed, so the answer counts even if the lock is lost.</summary>
    Committed,

    /// <summary>A filter has answered in place of the handler, and the transaction is committed without that answer.</summary>
    CommittedBeforeHandler,

    /// <summary>The request has no answer, because "at most once" could not record its start, or because its fenced transaction failed.</summary>
    HeldBack,
}

/// <summary>Why an answer is not wanted.</summary>
internal enum DiscardReason : byte
{
    None,

    /// <summary>The request has changed nothing, so a repeated one may run, unless the policy forbids that.</summary>
    NoEffect,

    /// <summary>A later request has begun, or a lock was lost.</summary>
    Outdated,

    /// <summary>The store or the database did not answer.</summary>
    Outage,
}

/// <summary>What was written together with the data of the endpoint.</summary>
internal enum DataCopy : byte
{
    None,

    /// <summary>The endpoint has stored an answer. Only the endpoint knows whether it has committed that answer.</summary>
    ByEndpoint,

    /// <summary>The fenced transaction has the whole answer.</summary>
    FencedAnswer,

    /// <summary>The fenced transaction has only the status, because the answer is too large.</summary>
    FencedStatus,
}

/// <summary>What has happened to the answer of a running request. Each method returns the next state, and asserts that the change is legal.</summary>
/// <remarks>
/// <code>
///   BeforeHandler ──► InHandler ──► Committing ──► Committed
///        │
///        └──► CommittedBeforeHandler
/// </code>
/// A stage can be skipped, and each stage can be followed by HeldBack, which is the last one. Middleware that calls the endpoint again
/// does not move the stage back.
/// </remarks>
internal readonly record struct AnswerState(AnswerStage Stage, DiscardReason Reason, DataCopy Copy)
{
    // The tests set this switch, so they check the build that is shipped. Without it, the JIT removes the checks.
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
        ? throw new UnreachableException($"An answer must not move from {this} to {next}.")
        : next;
}
