using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Rejections;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Runs the first request with an idempotency key, stores its response, and then sends it.</summary>
internal sealed class IdempotentRun(LockRejections rejections, RequestMetrics metrics, ILogger<IdempotentRun> logger)
{
    public async Task RunAsync(HttpContext context, RequestDelegate next, IdempotentEndpoint endpoint, PendingAnswer pending, bool isInnermost)
    {
        var policy = endpoint.Policy;
        var tags = endpoint.Tags;
        var lease = pending.Lease;
        var lifetime = new RunLifetime(context, lease.Lost);
        if (isInnermost)
            lifetime.FollowTimeout();
        var captured = CapturedResponse.Begin(context, policy.MaxAnswerBytes, lifetime.FollowClient);
        var inner = new OpenRelease(captured);
        pending.OpenRelease = isInnermost ? inner : null;
        var request = new RunningRequest(tags.Route);
        KeptAnswer? answer;
        var reply = StoreReply.NotAsked;
        try
        {
            answer = await RunEndpointAsync(context, request, next, pending, captured, lifetime).ConfigureAwait(false);
            if (answer is not null && HandlerStart.WasPrevented(context, endpoint.Endpoint, answer))
                pending.Discard();
            if (answer is not null && AnswerRules.ShouldStore(pending.State, policy, answer))
                reply = await KeepAsync(pending, answer, tags).ConfigureAwait(false);
        }
        catch
        {
            metrics.CountIdempotent(tags, IdempotencyResults.Executed);
            await inner.Answered.ConfigureAwait(false);
            await ReleaseAsync(lease, tags).ConfigureAwait(false);
            throw;
        }

        var delivery = AnswerRules.Deliver(pending.State, policy, new RunEnd(answer, reply)
        {
            IsLost = lifetime.IsLost,
            IsAborted = lifetime.IsAborted,
            IsStopped = lifetime.IsStopped,
            IsPassedOn = captured.IsPassedOn,
            IsInnermost = isInnermost,
            HasMessageCommitted = request.CommittedMessage is not null,
        });
        metrics.CountIdempotent(tags, delivery.Result);
        Log(delivery.Problem, pending, tags);
        if (delivery.IsBesideCommit && endpoint.AnswerBesideCommit.TryTake())
            logger.AnswerBesideCommit(tags.Route, request.CommittedMessage!.Name);

        // Release the key's lock last, so that a retry doesn't conflict with a lock that this request still holds.
        await inner.Answered.ConfigureAwait(false);
        var release = ReleaseAsync(lease, tags);
        if (delivery.AwaitsRelease)
            await release.ConfigureAwait(false);

        switch (delivery.Reply)
        {
            case ClientReply.Answer:
                await KeptAnswer.SendBodyAsync(context, answer!.Body!.Value).ConfigureAwait(false);
                break;
            case ClientReply.WithdrawableAnswer:
                WithdrawOnLaterFailure(context.Response, pending, tags);
                await KeptAnswer.SendBodyAsync(context, answer!.Body!.Value).ConfigureAwait(false);
                break;
            case ClientReply.Gone:
                captured.Undo();
                await rejections.AnswerGoneAsync(context).ConfigureAwait(false);
                break;
            case ClientReply.Unavailable:
                captured.Undo();
                await rejections.UnavailableAsync(context, policy.RetryAfter).ConfigureAwait(false);
                break;
            case ClientReply.Abort:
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
    private static async Task<KeptAnswer?> RunEndpointAsync(
        HttpContext context, RunningRequest request, RequestDelegate next, PendingAnswer pending, CapturedResponse captured, RunLifetime lifetime)
    {
        try
        {
            var cancelledBeforeStart = false;
            context.Response.OnStarting(() => Task.FromResult(cancelledBeforeStart = lifetime.WasCancelled));
            context.Features.Set(new IdempotencyFeature(pending.Caller, pending));
            await request.RunAsync(() => next(context)).ConfigureAwait(false);
            if (pending.State.IsHeldBack || (lifetime.IsLost && !pending.State.IsCommitted))
                return null;
            if (lifetime.IsAborted)
                return lifetime is { IsAbortedByTimeout: true, IsLost: false } ? captured.WithoutBody : null;

            var answer = await captured.EndAsync().ConfigureAwait(false);
            var isTruncated = CutOffAnswers.IsCutOff(answer, context.Response.ContentLength, cancelledBeforeStart, lifetime.WasCancelled);
            return isTruncated ? captured.WithoutBody : answer;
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
            captured.Leave();
            context.Features.Set<IdempotencyFeature>(null); // An error page that re-executes the pipeline must not store a response.
        }
    }

    /// <summary>Withdraws the stored success response if outer middleware, which might commit after the endpoint, turns it into a server error.</summary>
    private void WithdrawOnLaterFailure(HttpResponse response, PendingAnswer pending, RequestTags tags)
    {
        var isWithdrawn = false;
        response.OnStarting(WithdrawIfFailedAsync);
        response.OnCompleted(WithdrawIfFailedAsync); // The web server skips OnStarting when it generates the 500 response.

        async Task WithdrawIfFailedAsync()
        {
            if (isWithdrawn || response.StatusCode < StatusCodes.Status500InternalServerError)
                return;

            isWithdrawn = true;
            logger.AnswerWithdrawn(tags.Route);
            var reply = await KeepAsync(pending, KeptAnswer.OutcomeUnknown, tags).ConfigureAwait(false);
            if (reply is StoreReply.Refused)
                logger.AnswerOutdated(tags.Route);
        }
    }

    private void Log(AnswerProblem problem, PendingAnswer pending, RequestTags tags)
    {
        switch (problem)
        {
            case AnswerProblem.Outage:
                logger.RefusedUnavailable(tags.Route, pending.Outage!);
                break;
            case AnswerProblem.Outdated:
                logger.AnswerOutdated(tags.Route);
                break;
            case AnswerProblem.Aborted:
                logger.AnswerAborted(tags.Route);
                break;
            case AnswerProblem.CutOff:
                logger.AnswerCutOff(tags.Route);
                break;
        }
    }

    private async Task<StoreReply> KeepAsync(PendingAnswer pending, KeptAnswer answer, RequestTags tags)
    {
        try
        {
            return await pending.KeepAsync(answer).ConfigureAwait(false) ? StoreReply.Stored : StoreReply.Refused;
        }
        catch (LockUnavailableException failure)
        {
            logger.AnswerNotKept(tags.Route, failure);
            return StoreReply.Failed;
        }
    }
}
