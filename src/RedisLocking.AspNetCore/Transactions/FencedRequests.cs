using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Rejections;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.AspNetCore.Transactions;

/// <summary>
/// Runs a request in its transaction, directly around the endpoint and so inside of its lock and its key. The answer is held back until
/// the transaction has ended.
/// </summary>
internal sealed class FencedRequests(LockRejections rejections, ILogger<FencedRequests> logger)
{
    // Twice the largest answer that can be kept.
    private const int MaxAnswerMiB = 32;

    public Task RunAsync(HttpContext context, FencedEndpoint endpoint)
    {
        var feature = endpoint.Lock is null ? null : context.Features.Get<ILockLeaseFeature>();
        var lease = (feature as RunningRequest)?.Lease ?? feature?.Lease; // With the former names, it also guards against earlier releases.
        var mayBeLocked = lease is not null || feature is RunningRequest { MayGetLease: true };
        return mayBeLocked || (IdempotentEndpoint.Includes(context.Request.Method) && !IdempotentEndpoint.IsErrorPage(context))
            ? RunFencedAsync(context, endpoint, lease, PendingAnswer.Of(context))
            : endpoint.Run(context);
    }

    private async Task RunFencedAsync(HttpContext context, FencedEndpoint endpoint, ILockLease? lease, PendingAnswer? pending)
    {
        if (pending is not null && !await pending.BeginTransactionAsync().ConfigureAwait(false))
            return;

        // The middleware of the lock has entered a request that has one.
        var request = lease is null ? new RunningRequest(endpoint.Route, logger) { IsFenced = true } : null;
        using var abort = new AbortWatch(context);
        KeptAnswer answer;
        try
        {
            answer = await (request?.RunAsync(RunAndCommitAsync) ?? RunAndCommitAsync()).ConfigureAwait(false);
        }
        catch (LockException failure) when (failure is LockLostException or LockUnavailableException)
        {
            logger.TransactionFailed(endpoint.Route, failure);
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            if (pending is not null)
                pending.HoldBack(failure as LockUnavailableException); // Its middleware answers, and stores nothing.
            else
                await rejections.UnavailableAsync(context, endpoint.Lock?.Policy.RetryAfter ?? Rejection.UsualHint).ConfigureAwait(false);
            return;
        }
        catch (OperationCanceledException) when (pending is null && (abort.IsAborted || context.HasClientHungUp()))
        {
            context.Response.StatusCode = StatusCodes.Status499ClientClosedRequest;
            return;
        }

        await KeptAnswer.SendBodyAsync(context, answer.Body!.Value).ConfigureAwait(false);

        Task<KeptAnswer> RunAndCommitAsync() => CaptureAsync(context, endpoint, lease, pending, abort);
    }

    private static async Task<KeptAnswer> CaptureAsync(HttpContext context, FencedEndpoint endpoint, ILockLease? lease, PendingAnswer? pending, AbortWatch abort)
    {
        if (context.WebSockets.IsWebSocketRequest)
            RefuseStream();

        // The lease of the key needs no row in the fence table beside that of a lock, because the answer is refused by its token.
        var (guard, other) = lease is not null && endpoint.Lock!.Policy.CanGuard() ? (lease, pending?.Lease) : (pending?.Lease, lease);
        var run = new FencedRun(endpoint.Work, context.RequestServices);

        // The status decides about the commit, so a filter that swallows a failure must not be able to put a success on half an answer.
        var captured = CapturedResponse.Begin(context, MaxAnswerMiB * 1024 * 1024, RefuseStream, fixesHead: true);
        try
        {
            return await run.RunAsync(guard, other, AnswerAndCommitAsync, context.RequestAborted).ConfigureAwait(false);
        }
        catch
        {
            captured.Undo();
            throw;
        }
        finally
        {
            captured.Leave();
        }

        async Task<KeptAnswer> AnswerAndCommitAsync()
        {
            if (pending is not null)
                await run.MarkAsync(pending.OutcomeUnknown, context.RequestAborted).ConfigureAwait(false);
            await endpoint.Run(context).ConfigureAwait(false);
            var answer = await captured.EndAsync().ConfigureAwait(false);

            // A client that hangs up does not undo a handler that has succeeded. It never cancels the token of an idempotent request.
            var stop = pending is not null || context.HasTimedOut() ? context.RequestAborted : CancellationToken.None;
            if (abort.IsAborted || stop.IsCancellationRequested)
                throw new OperationCanceledException(stop);
            ThrowIfCutOff(context, answer);
            if (!answer.IsSuccess)
                return answer;

            if (HandlerFailure.HasHappened(context))
            {
                pending?.Discard();
                return answer;
            }

            await run.CommitAsync(pending?.ForTransaction(answer), stop).ConfigureAwait(false);
            pending?.OnCommitted();
            return answer;
        }

        void RefuseStream() => throw new InvalidOperationException(
            $"The endpoint '{endpoint.Route}' is [Fenced], so its answer waits for the commit. It cannot be a stream, or larger than {MaxAnswerMiB} MiB. Send it from another endpoint.");
    }

    // Many results return as if they were complete when they are cancelled. One that enumerates may have done half of the work by then.
    private static void ThrowIfCutOff(HttpContext context, KeptAnswer answer)
    {
        var hasHungUp = context.RequestAborted.IsCancellationRequested;
        if (HttpMethods.IsHead(context.Request.Method) || !CutOffAnswers.IsCutOff(answer, context.Response.ContentLength, hasHungUp, hasHungUp))
            return;

        context.RequestAborted.ThrowIfCancellationRequested();
        throw new InvalidOperationException("The answer of a [Fenced] endpoint was cut off, perhaps by an exception that a filter swallowed. Nothing is committed.");
    }
}
