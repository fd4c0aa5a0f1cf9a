using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Rejections;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Runs the first request of a key, stores its answer, and only then sends it.</summary>
internal sealed class IdempotentRun(LockRejections rejections, RequestMetrics metrics, ILogger<IdempotentRun> logger)
{
    public async Task RunAsync(HttpContext context, RequestDelegate next, IdempotentEndpoint endpoint, PendingAnswer pending, bool isInnermost)
    {
        var (policy, tags, lease) = (endpoint.Policy, endpoint.Tags, pending.Lease);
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

        // The key is released last, so that a repeated request does not meet the lock of this one.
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

    /// <summary>Releases the lock. Whatever goes wrong with it, the request is answered.</summary>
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
    /// The endpoint's answer, without its body if that is cut off. Null if the endpoint was stopped. Many results then return as if they
    /// were complete, so nothing of them counts.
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
            return CutOffAnswers.IsCutOff(answer, context.Response.ContentLength, cancelledBeforeStart, lifetime.WasCancelled) ? captured.WithoutBody : answer;
        }
        catch (Exception stopped) when (stopped is OperationCanceledException or LockLostException && (lifetime.IsLost || lifetime.IsAborted))
        {
            return null;
        }
        catch (OperationCanceledException) when (captured.IsStream && context.RequestAborted.IsCancellationRequested)
        {
            return captured.WithoutBody; // The client of the stream has hung up.
        }
        finally
        {
            await lifetime.DisposeAsync().ConfigureAwait(false);
            captured.Leave();
            context.Features.Set<IdempotencyFeature>(null); // An error page that runs the pipeline again stores nothing.
        }
    }

    /// <summary>Middleware further out may commit after the endpoint. If that fails, the stored success is not true.</summary>
    private void WithdrawOnLaterFailure(HttpResponse response, PendingAnswer pending, RequestTags tags)
    {
        var isWithdrawn = false;
        response.OnStarting(WithdrawIfFailedAsync);
        response.OnCompleted(WithdrawIfFailedAsync); // A server skips the first callback for its own 500.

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
