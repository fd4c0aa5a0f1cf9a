using System.Diagnostics;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Specifies how far the first request with an idempotency key has progressed.</summary>
/// <remarks>
/// A fenced transaction is the database transaction of a <c>[Fenced]</c> endpoint, which can store the response together with the endpoint's data.
/// </remarks>
internal enum ResponseStage : byte
{
    BeforeHandler,
    InHandler,

    /// <summary>The response was written in the fenced transaction. If the commit fails, it's unknown whether the response is stored.</summary>
    Committing,

    /// <summary>The fenced transaction is committed, so the response is valid even if the lock is lost.</summary>
    Committed,

    /// <summary>A filter responded instead of the handler, and the transaction was committed without that response.</summary>
    CommittedBeforeHandler,

    /// <summary>
    /// The middleware neither sends nor stores the response, because the handler wasn't allowed to start or the fenced transaction failed.
    /// </summary>
    Suppressed,
}

/// <summary>Specifies why a response is discarded.</summary>
internal enum DiscardReason : byte
{
    None,

    /// <summary>The request changed nothing, or a retry continues its work, so a retry can run unless the policy forbids it.</summary>
    NoEffect,

    /// <summary>A newer request has started, or a lock was lost.</summary>
    Outdated,

    /// <summary>The idempotency store or the database is unavailable.</summary>
    Outage,
}

/// <summary>Specifies whether and how the response was stored together with the data that the endpoint wrote, such as in the same transaction.</summary>
internal enum StoredWithData : byte
{
    None,

    /// <summary>The endpoint stored a response. Only the endpoint knows whether that response was committed.</summary>
    ByEndpoint,

    /// <summary>The fenced transaction contains the complete response.</summary>
    FencedResponse,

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
internal readonly record struct ResponseState(ResponseStage Stage, DiscardReason Reason, StoredWithData WithData)
{
    // The tests set this switch to enable the assertions in the release build. Without the switch, the JIT removes them.
    private static readonly bool AssertionsEnabled = AppContext.TryGetSwitch("RedisLocking.Asserts", out var isOn) && isOn;

    public bool IsSuppressed => Stage is ResponseStage.Suppressed;

    public bool IsCommitted => Stage is ResponseStage.Committed or ResponseStage.CommittedBeforeHandler;

    /// <summary>Gets a value indicating whether the response, or only its status, was written in a fenced transaction.</summary>
    public bool IsWrittenInTransaction => WithData is StoredWithData.FencedResponse or StoredWithData.FencedStatus;

    private bool IsConsistent
    {
        get
        {
            var isReasonValid = IsSuppressed == (Reason is DiscardReason.Outdated or DiscardReason.Outage);
            var isStageValid = IsWrittenInTransaction
                ? Stage is ResponseStage.Committing or ResponseStage.Committed or ResponseStage.Suppressed
                : Stage is not ResponseStage.Committing;
            return isReasonValid && isStageValid;
        }
    }

    public ResponseState BeginHandler() => Stage switch
    {
        ResponseStage.BeforeHandler => MoveTo(this with { Stage = ResponseStage.InHandler }),
        ResponseStage.CommittedBeforeHandler => MoveTo(this with { Stage = ResponseStage.Committed }),
        _ => this,
    };

    public ResponseState Discard() => IsSuppressed ? this : MoveTo(this with { Reason = DiscardReason.NoEffect });

    public ResponseState MarkStoredByEndpoint() => IsWrittenInTransaction ? this : MoveTo(this with { WithData = StoredWithData.ByEndpoint });

    public ResponseState WriteInTransaction(bool hasBody) => MoveTo(this with
    {
        Stage = IsCommitted ? ResponseStage.Committed : ResponseStage.Committing,
        WithData = hasBody ? StoredWithData.FencedResponse : StoredWithData.FencedStatus,
    });

    public ResponseState Commit()
    {
        var isBeforeHandler = Stage is ResponseStage.BeforeHandler or ResponseStage.CommittedBeforeHandler;
        var nextStage = isBeforeHandler ? ResponseStage.CommittedBeforeHandler : ResponseStage.Committed;
        return MoveTo(this with { Stage = nextStage });
    }

    public ResponseState Suppress(DiscardReason reason) => MoveTo(this with { Stage = ResponseStage.Suppressed, Reason = reason });

    private static bool IsValidTransition(ResponseStage from, ResponseStage to) => from == to || (from, to) switch
    {
        (ResponseStage.Suppressed, _) => false,
        (_, ResponseStage.Suppressed) => true,
        (_, ResponseStage.InHandler or ResponseStage.CommittedBeforeHandler) => from is ResponseStage.BeforeHandler,
        (_, ResponseStage.Committing) => from is ResponseStage.BeforeHandler or ResponseStage.InHandler,
        (_, ResponseStage.Committed) => from is not ResponseStage.BeforeHandler,
        _ => false,
    };

    private ResponseState MoveTo(ResponseState next)
    {
        if (!AssertionsEnabled)
            return next;
        if (!IsValidTransition(Stage, next.Stage) || !next.IsConsistent)
            throw new UnreachableException($"Invalid response state transition from {this} to {next}.");

        return next;
    }
}
