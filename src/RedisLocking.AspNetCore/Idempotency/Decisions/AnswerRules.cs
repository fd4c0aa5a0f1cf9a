using RedisLocking.AspNetCore.Diagnostics;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Decides whether a response is stored, and what is then sent and reported. The methods have no side effects.</summary>
internal static class AnswerRules
{
    /// <summary>Returns whether the response is final. A final response is stored, and prevents a duplicate request from running.</summary>
    public static bool ShouldStore(AnswerState state, IdempotencyPolicy policy, KeptAnswer answer) => state switch
    {
        // Only the outcome of the transaction determines whether the work is done.
        { Stage: AnswerStage.HeldBack or AnswerStage.Committing } => false,

        // Middleware can still change the representation of a committed response.
        { Copy: DataCopy.FencedAnswer } => answer is { IsSuccess: true, Body: not null },
        { Copy: DataCopy.FencedStatus } => answer.IsSuccess,

        // A success or redirect that bypassed the handler comes from middleware or a filter, which might have done the work instead.
        { Stage: AnswerStage.BeforeHandler or AnswerStage.CommittedBeforeHandler } =>
            state.Reason is DiscardReason.None && answer.IsSuccess && policy.Keeps(answer.Status),

        // A failure after the endpoint's own commit must not replace the committed response.
        _ when policy.AtMostOnce => state.Copy is DataCopy.None || policy.Keeps(answer.Status),
        _ => state.Reason is DiscardReason.None && policy.Keeps(answer.Status),
    };

    /// <summary>
    /// Returns whether a fenced transaction writes the response. If middleware retries the endpoint after a failed commit, the new transaction writes
    /// it.
    /// </summary>
    public static bool ShouldStoreInTransaction(AnswerState state, IdempotencyPolicy policy, KeptAnswer answer) =>
        ShouldStore(state.Stage is AnswerStage.Committing ? new AnswerState(AnswerStage.InHandler, state.Reason, DataCopy.None) : state, policy, answer);

    /// <summary>Determines what is sent, counted, and logged after the attempt to store the response.</summary>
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

        // With AtMostOnce, the work never runs twice, regardless of where the response is stored.
        var isStoredAfterCommit = isApartFromData && end.HasMessageCommitted && !policy.AtMostOnce;
        return new Delivery(reply, result, problem, AwaitsRelease: !isFinal, IsBesideCommit: isStoredAfterCommit);
    }
}
