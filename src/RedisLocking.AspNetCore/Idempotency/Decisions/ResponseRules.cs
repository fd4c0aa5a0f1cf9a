using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Diagnostics;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Decides whether the response to the first request with an idempotency key is stored, what the client receives, and what is logged. The methods have
/// no side effects.
/// </summary>
/// <remarks>
/// A fenced transaction is the database transaction of a <c>[Fenced]</c> endpoint, which can store the response together with the endpoint's data. A
/// response is suppressed if that transaction fails, or if <c>AtMostOnce</c> can't record the start of the handler. A response is forwarded if it's sent as
/// it's written instead of being buffered, because it's a stream or too large to store.
/// </remarks>
internal static class ResponseRules
{
    /// <summary>Returns whether the response is final. A final response is stored, and prevents a duplicate request from running.</summary>
    public static bool ShouldStore(ResponseState state, IdempotencyPolicy policy, StoredResponse response) => state switch
    {
        // The database has the commit mark of another request, which doesn't depend on this request's state.
        _ when response.HasFailedAfterCommit => true,

        // A suppressed response is never stored. If a commit wasn't confirmed, only the transaction's outcome determines whether the response is stored.
        { Stage: ResponseStage.Suppressed or ResponseStage.Committing } => false,

        // The response was committed with the data. Middleware can still change its representation, so a successful response is stored again, unless
        // that would replace a complete response with one that has no body.
        { WithData: StoredWithData.FencedResponse } => response is { IsSuccess: true, Body: not null },
        { WithData: StoredWithData.FencedStatus } => response.IsSuccess,

        // A success or redirect that bypassed the handler comes from middleware or a filter, which might have done the work instead.
        { Stage: ResponseStage.BeforeHandler or ResponseStage.CommittedBeforeHandler } =>
            state.Reason is DiscardReason.None && response.IsSuccess && policy.ShouldStore(response.Status),

        // AtMostOnce stores any response, except that a failure after the endpoint's own commit must not replace the committed response.
        _ when policy.AtMostOnce => state.WithData is StoredWithData.None || policy.ShouldStore(response.Status),
        _ => state.Reason is DiscardReason.None && policy.ShouldStore(response.Status),
    };

    /// <summary>
    /// Returns whether a fenced transaction writes the response. If middleware retries the endpoint after a failed commit, the new transaction writes
    /// it.
    /// </summary>
    public static bool ShouldStoreInTransaction(ResponseState state, IdempotencyPolicy policy, StoredResponse response)
    {
        var effectiveState = state.Stage is ResponseStage.Committing ? new ResponseState(ResponseStage.InHandler, state.Reason, StoredWithData.None) : state;
        return ShouldStore(effectiveState, policy, response);
    }

    /// <summary>Returns whether a request whose response isn't stored lets a retry run, even if it has committed a write.</summary>
    /// <param name="state">The state of the response.</param>
    /// <param name="policy">The policy.</param>
    /// <param name="response">The response, or null if the endpoint has thrown an exception or its response was discarded.</param>
    /// <param name="wasInterrupted">Whether the handler has thrown or was canceled, even if a filter or middleware has then produced the response.</param>
    public static bool RequestsRetry(ResponseState state, IdempotencyPolicy policy, StoredResponse? response, bool wasInterrupted)
    {
        // With 503, DoNotKeepAnswer, or Resumable, the application requests a retry, which can continue its work.
        var isServerError = response?.Status is >= StatusCodes.Status500InternalServerError and not StatusCodes.Status503ServiceUnavailable;
        var hasFailed = response is null || wasInterrupted || isServerError;
        return !hasFailed || state.Reason is DiscardReason.NoEffect || policy.Resumable;
    }

    /// <summary>Returns whether a record was written with the data, or the start record of <c>AtMostOnce</c> already prevents a retry.</summary>
    public static bool HasRecordOfOutcome(ResponseState state, IdempotencyPolicy policy)
    {
        var hasStartRecord = policy.AtMostOnce && state.Stage is not ResponseStage.BeforeHandler;
        return state.WithData is not StoredWithData.None || hasStartRecord;
    }

    /// <summary>Determines what is sent, counted, and logged after the attempt to store the response.</summary>
    public static Delivery GetDelivery(ResponseState state, IdempotencyPolicy policy, RunOutcome outcome)
    {
        var isFinal = outcome.StoreReply is not StoreReply.NotAttempted;
        var isStoredSeparately = isFinal && state.WithData is StoredWithData.None;
        var clientResponse = ChooseClientResponse(outcome, isFinal, isStoredSeparately);
        var (result, problem) = ChooseReport(state, outcome, clientResponse);
        return new Delivery(clientResponse, result, problem, AwaitsRelease: !isFinal);
    }

    private static ClientResponse ChooseClientResponse(RunOutcome outcome, bool isFinal, bool isStoredSeparately) => outcome switch
    {
        // If the library canceled the endpoint after part of the response was forwarded, abort so that the client doesn't treat that part as complete.
        { IsAborted: true } or { IsForwarded: true, IsStopped: true } => ClientResponse.Abort,
        { IsForwarded: true } => ClientResponse.Nothing,
        { Response: null } or { StoreReply: StoreReply.Rejected } => ClientResponse.Unavailable,

        // The response wasn't forwarded, so a missing body means that it was truncated. A retry helps only if nothing final was stored.
        { Response.Body: null } => isFinal ? ClientResponse.Gone : ClientResponse.Unavailable,

        // If this middleware directly wraps the endpoint, outer middleware might still fail to commit the data after the response was stored.
        { Response.IsSuccess: true, IsInnermost: true } when isStoredSeparately => ClientResponse.WithdrawableResponse,
        _ => ClientResponse.EndpointResponse,
    };

    /// <summary>Returns the result to report in metrics, and the problem to log.</summary>
    private static (string Result, ResponseProblem Problem) ChooseReport(ResponseState state, RunOutcome outcome, ClientResponse clientResponse) =>
        outcome switch
        {
            { Response: null } when state.Reason is DiscardReason.Outage => (IdempotencyResults.Unavailable, ResponseProblem.Outage),
            { Response: null } when outcome.IsLost || state.IsSuppressed => (IdempotencyResults.Lost, ResponseProblem.Outdated),
            { Response: null } => (IdempotencyResults.Executed, ResponseProblem.Aborted),
            { StoreReply: StoreReply.Rejected } => (IdempotencyResults.Lost, ResponseProblem.Outdated),
            { Response.IsOutcomeUnknown: true } => (IdempotencyResults.Gone, ResponseProblem.None),
            _ when clientResponse is ClientResponse.Gone or ClientResponse.Unavailable => (IdempotencyResults.Executed, ResponseProblem.Truncated),
            _ => (IdempotencyResults.Executed, ResponseProblem.None),
        };
}
