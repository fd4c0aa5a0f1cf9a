using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Rejections;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Runs the first request with an idempotency key, stores its response, and then sends it.</summary>
internal sealed class IdempotentRun(LockRejections rejections, RequestMetrics metrics, ILogger<IdempotentRun> logger)
{
    public async Task RunAsync(HttpContext context, RequestDelegate next, IdempotentEndpoint endpoint, PendingResponse pending, bool isInnermost)
    {
        var policy = endpoint.Policy;
        var tags = endpoint.Tags;
        var lease = pending.Lease;
        var lifetime = new RunLifetime(context, lease.Lost);
        if (isInnermost)
            lifetime.CancelOnTimeout();
        var captured = CapturedResponse.Begin(context, policy.MaxAnswerBytes, lifetime.CancelOnDisconnect);
        var innerRelease = new PendingRelease(captured);
        pending.PendingRelease = isInnermost ? innerRelease : null;
        var request = new RunningRequest(tags.Route);
        StoredResponse? response;
        var reply = StoreReply.NotAttempted;
        try
        {
            response = await RunEndpointAsync(context, request, next, pending, captured, lifetime).ConfigureAwait(false);
            if (response is not null && HandlerStartFilter.WasRejectedBeforeHandler(context, endpoint.Endpoint, response))
                pending.Discard();
            if (response is not null && ResponseRules.ShouldStore(pending.State, policy, response))
                reply = await StoreAsync(pending, response, tags).ConfigureAwait(false);
        }
        catch
        {
            metrics.CountIdempotent(tags, IdempotencyResults.Executed);
            await innerRelease.Completion.ConfigureAwait(false);
            await ReleaseAsync(lease, tags).ConfigureAwait(false);
            throw;
        }

        var delivery = ResponseRules.GetDelivery(pending.State, policy, new RunOutcome(response, reply)
        {
            IsLost = lifetime.IsLost,
            IsAborted = lifetime.IsAborted,
            IsStopped = lifetime.IsStopped,
            IsForwarded = captured.IsForwarded,
            IsInnermost = isInnermost,
            HasMessageCommitted = request.CommittedMessage is not null,
        });
        metrics.CountIdempotent(tags, delivery.Result);
        Log(delivery.Problem, pending, tags);
        if (delivery.IsStoredAfterCommit)
        {
            if (endpoint.StoredAfterCommitWarning.TrySet())
                logger.ResponseOutsideTransaction(tags.Route, request.CommittedMessage!.Name);
        }

        // Release the key's lock last, so that a retry doesn't conflict with a lock that this request still holds.
        await innerRelease.Completion.ConfigureAwait(false);
        var release = ReleaseAsync(lease, tags);
        if (delivery.AwaitsRelease)
            await release.ConfigureAwait(false);

        switch (delivery.Reply)
        {
            case ClientResponse.EndpointResponse:
                await StoredResponse.SendBodyAsync(context, response!.Body!.Value).ConfigureAwait(false);
                break;
            case ClientResponse.WithdrawableResponse:
                WithdrawOnLaterFailure(context.Response, pending, tags);
                await StoredResponse.SendBodyAsync(context, response!.Body!.Value).ConfigureAwait(false);
                break;
            case ClientResponse.Gone:
                captured.ResetStatusAndHeaders();
                await rejections.WriteResponseGoneAsync(context).ConfigureAwait(false);
                break;
            case ClientResponse.Unavailable:
                captured.ResetStatusAndHeaders();
                await rejections.WriteUnavailableAsync(context, policy.RetryAfter).ConfigureAwait(false);
                break;
            case ClientResponse.Abort:
                context.Abort();
                break;
        }
    }

    /// <summary>Releases the lock. A failure is only logged, so that the client still receives its response.</summary>
    public async Task ReleaseAsync(ILockLease lease, RequestTags tags)
    {
        try
        {
            await lease.ReleaseAsync().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            logger.ReleaseFailed(tags.Route, failure);
        }
    }

    /// <summary>
    /// Runs the endpoint and returns its response, without the body if the body is truncated. Returns null if the endpoint was canceled, because many
    /// results then return normally although their output is incomplete.
    /// </summary>
    private static async Task<StoredResponse?> RunEndpointAsync(
        HttpContext context, RunningRequest request, RequestDelegate next, PendingResponse pending, CapturedResponse captured, RunLifetime lifetime)
    {
        try
        {
            var canceledBeforeStart = false;
            context.Response.OnStarting(() =>
            {
                canceledBeforeStart = lifetime.WasCanceled;
                return Task.CompletedTask;
            });
            context.Features.Set(new IdempotencyFeature(pending.Caller, pending));
            await request.RunAsync(() => next(context)).ConfigureAwait(false);
            var isLostBeforeCommit = lifetime.IsLost && !pending.State.IsCommitted;
            if (pending.State.IsSuppressed || isLostBeforeCommit)
                return null;
            if (lifetime.IsAborted)
                return lifetime is { IsAbortedByTimeout: true, IsLost: false } ? captured.WithoutBody : null;

            var response = await captured.EndAsync().ConfigureAwait(false);
            var isTruncated = TruncationDetector.IsTruncated(response, context.Response.ContentLength, canceledBeforeStart, lifetime.WasCanceled);
            return isTruncated ? captured.WithoutBody : response;
        }
        catch (Exception stopped) when (stopped is OperationCanceledException or LockLostException && (lifetime.IsLost || lifetime.IsAborted))
        {
            return null;
        }
        catch (OperationCanceledException) when (captured.IsStream && context.RequestAborted.IsCancellationRequested)
        {
            return captured.WithoutBody; // The client disconnected during the stream.
        }
        finally
        {
            await lifetime.DisposeAsync().ConfigureAwait(false);
            captured.RestoreFeatures();
            context.Features.Set<IdempotencyFeature>(null); // An error page that re-executes the pipeline must not store a response.
        }
    }

    /// <summary>Withdraws the stored success response if outer middleware, which might commit after the endpoint, turns it into a server error.</summary>
    private void WithdrawOnLaterFailure(HttpResponse response, PendingResponse pending, RequestTags tags)
    {
        var isWithdrawn = false;
        response.OnStarting(WithdrawIfFailedAsync);
        response.OnCompleted(WithdrawIfFailedAsync); // The web server skips OnStarting when it generates the 500 response.

        async Task WithdrawIfFailedAsync()
        {
            if (isWithdrawn || response.StatusCode < StatusCodes.Status500InternalServerError)
                return;

            isWithdrawn = true;
            logger.ResponseWithdrawn(tags.Route);
            var reply = await StoreAsync(pending, StoredResponse.OutcomeUnknown, tags).ConfigureAwait(false);
            if (reply is StoreReply.Rejected)
                logger.ResponseOutdated(tags.Route);
        }
    }

    private void Log(ResponseProblem problem, PendingResponse pending, RequestTags tags)
    {
        switch (problem)
        {
            case ResponseProblem.Outage:
                logger.RejectedUnavailable(tags.Route, pending.Outage!);
                break;
            case ResponseProblem.Outdated:
                logger.ResponseOutdated(tags.Route);
                break;
            case ResponseProblem.Aborted:
                logger.ResponseAborted(tags.Route);
                break;
            case ResponseProblem.Truncated:
                logger.ResponseTruncated(tags.Route);
                break;
        }
    }

    private async Task<StoreReply> StoreAsync(PendingResponse pending, StoredResponse response, RequestTags tags)
    {
        try
        {
            var isStored = await pending.StoreAsync(response).ConfigureAwait(false);
            return isStored ? StoreReply.Stored : StoreReply.Rejected;
        }
        catch (LockUnavailableException failure)
        {
            logger.ResponseNotStored(tags.Route, failure);
            return StoreReply.Failed;
        }
    }
}
