using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Rejections;
using RedisLocking.Transactions;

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
        var commits = MessageCommits.Enter();
        KeptAnswer? answer;
        bool isFinal, isLast;
        try
        {
            answer = await RunEndpointAsync(context, next, pending, captured, lifetime).ConfigureAwait(false);
            if (answer is not null && HandlerStart.WasPrevented(context, endpoint.Endpoint, answer))
                pending.Discard();
            isFinal = answer is not null && pending.IsFinal(answer);
            isLast = answer is not null && (!isFinal || await KeepAsync(pending, answer, tags).ConfigureAwait(false));
        }
        catch
        {
            metrics.CountIdempotent(tags, IdempotencyResults.Executed);
            await ReleaseAsync(lease, tags).ConfigureAwait(false);
            throw;
        }

        metrics.CountIdempotent(tags, isLast ? IdempotencyResults.Executed : answer is null ? ReportStop(pending, lifetime, tags) : IdempotencyResults.Lost);

        // "At most once" repeats nothing, wherever its answer is.
        if (isFinal && commits.First is { } message && !pending.IsKeptWithData && !policy.AtMostOnce && endpoint.IsFirstReport())
            logger.AnswerBesideCommit(tags.Route, message.Name);

        // A repeated request finds the stored answer also while the lock is held, so the client need not wait for the release.
        var release = ReleaseAsync(lease, tags);
        if (!isFinal)
            await release.ConfigureAwait(false);

        if (lifetime.IsAborted || (captured.IsPassedOn && lifetime.IsStopped))
        {
            context.Abort(); // The client must not take a part of the answer for the whole.
        }
        else if (isLast && answer!.Body is { } body)
        {
            if (isInnermost && isFinal && !pending.IsKeptWithData && answer.Status < StatusCodes.Status400BadRequest)
                WithdrawOnLaterFailure(context.Response, pending, tags);
            await KeptAnswer.SendBodyAsync(context, body).ConfigureAwait(false);
        }
        else if (!captured.IsPassedOn)
        {
            captured.Undo();
            if (isLast)
                logger.AnswerCutOff(tags.Route);
            await (isLast && isFinal ? rejections.AnswerGoneAsync(context) : rejections.UnavailableAsync(context, policy.RetryAfter)).ConfigureAwait(false);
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
    private static async Task<KeptAnswer?> RunEndpointAsync(HttpContext context, RequestDelegate next, PendingAnswer pending, CapturedResponse captured, RunLifetime lifetime)
    {
        try
        {
            var cancelledBeforeStart = false;
            context.Response.OnStarting(() => Task.FromResult(cancelledBeforeStart = lifetime.WasCancelled));
            context.Features.Set(new IdempotencyFeature(pending.Caller, pending));
            await next(context).ConfigureAwait(false);
            if ((lifetime.IsLost && !pending.IsCommitted) || lifetime.IsAborted || pending.IsHeldBack)
                return lifetime is { IsAbortedByTimeout: true, IsLost: false } && !pending.IsHeldBack ? captured.WithoutBody : null;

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
            await KeepAsync(pending, KeptAnswer.OutcomeUnknown, tags).ConfigureAwait(false);
        }
    }

    /// <summary>Logs why the endpoint gave no answer, and returns the result for the metrics.</summary>
    private string ReportStop(PendingAnswer pending, RunLifetime lifetime, RequestTags tags)
    {
        if (pending.Outage is { } outage)
        {
            logger.RefusedUnavailable(tags.Route, outage);
            return IdempotencyResults.Unavailable;
        }

        if (lifetime.IsLost || pending.IsHeldBack)
        {
            logger.AnswerOutdated(tags.Route);
            return IdempotencyResults.Lost;
        }

        logger.AnswerAborted(tags.Route);
        return IdempotencyResults.Executed;
    }

    /// <summary>Stores a final answer. False if a later request with the key has begun, whose answer counts.</summary>
    private async Task<bool> KeepAsync(PendingAnswer pending, KeptAnswer answer, RequestTags tags)
    {
        try
        {
            if (await pending.KeepAsync(answer).ConfigureAwait(false))
                return true;
            logger.AnswerOutdated(tags.Route);
            return false;
        }
        catch (LockUnavailableException failure)
        {
            // The endpoint has done its work, so its client gets the answer.
            logger.AnswerNotKept(tags.Route, failure);
            return true;
        }
    }
}
