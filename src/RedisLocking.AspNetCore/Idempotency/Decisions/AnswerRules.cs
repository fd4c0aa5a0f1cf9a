using RedisLocking.AspNetCore.Diagnostics;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Decides whether an answer is stored, and what is then sent and counted. Nothing here has a side effect.</summary>
internal static class AnswerRules
{
    /// <summary>Whether the answer is final, so that it is stored and a repeated request does not run.</summary>
    public static bool ShouldStore(AnswerState state, IdempotencyPolicy policy, KeptAnswer answer) => state switch
    {
        // Only the transaction knows whether the work is done.
        { Stage: AnswerStage.HeldBack or AnswerStage.Committing } => false,

        // Middleware may still change the form of a committed answer.
        { Copy: DataCopy.FencedAnswer } => answer is { IsSuccess: true, Body: not null },
        { Copy: DataCopy.FencedStatus } => answer.IsSuccess,

        // A success or a redirect without the handler comes from middleware or a filter that may have done the work in its place.
        { Stage: AnswerStage.BeforeHandler or AnswerStage.CommittedBeforeHandler } =>
            state.Reason is DiscardReason.None && answer.IsSuccess && policy.Keeps(answer.Status),

        // A failure after the endpoint's own commit must not replace the answer that was committed.
        _ when policy.AtMostOnce => state.Copy is DataCopy.None || policy.Keeps(answer.Status),
        _ => state.Reason is DiscardReason.None && policy.Keeps(answer.Status),
    };

    /// <summary>Whether a fenced transaction writes the answer. If middleware repeats the endpoint after a failed commit, the new transaction does.</summary>
    public static bool ShouldStoreInTransaction(AnswerState state, IdempotencyPolicy policy, KeptAnswer answer) =>
        ShouldStore(state.Stage is AnswerStage.Committing ? new AnswerState(AnswerStage.InHandler, state.Reason, DataCopy.None) : state, policy, answer);

    /// <summary>What is sent, counted and logged, once the store has replied.</summary>
    public static Delivery Deliver(AnswerState state, IdempotencyPolicy policy, RunEnd end)
    {
        var isFinal = end.Reply is not StoreReply.NotAsked;
        var isApartFromData = isFinal && state.Copy is DataCopy.None;
        var reply = end switch
        {
            { IsAborted: true } or { IsPassedOn: true, IsStopped: true } => ClientReply.Abort,
            { IsPassedOn: true } => ClientReply.Nothing,
            { Answer: null } or { Reply: StoreReply.Refused } => ClientReply.Unavailable,
            { Answer.Body: null } => isFinal ? ClientReply.Gone : ClientReply.Unavailable,
            { Answer.IsSuccess: true, IsInnermost: true } when isApartFromData => ClientReply.WithdrawableAnswer,
            _ => ClientReply.Answer,
        };
        var (result, problem) = end switch
        {
            { Answer: null } when state.Reason is DiscardReason.Outage => (IdempotencyResults.Unavailable, AnswerProblem.Outage),
            { Answer: null } when end.IsLost || state.IsHeldBack => (IdempotencyResults.Lost, AnswerProblem.Outdated),
            { Answer: null } => (IdempotencyResults.Executed, AnswerProblem.Aborted),
            { Reply: StoreReply.Refused } => (IdempotencyResults.Lost, AnswerProblem.Outdated),
            _ => (IdempotencyResults.Executed, reply is ClientReply.Gone or ClientReply.Unavailable ? AnswerProblem.CutOff : AnswerProblem.None),
        };

        // "At most once" repeats nothing, wherever its answer is.
        return new Delivery(reply, result, problem, AwaitsRelease: !isFinal, IsBesideCommit: isApartFromData && end.HasMessageCommitted && !policy.AtMostOnce);
    }
}
