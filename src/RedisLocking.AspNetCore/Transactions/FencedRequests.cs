using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Rejections;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.AspNetCore.Transactions;

/// <summary>
/// Runs a request in its transaction. The transaction directly surrounds the endpoint, so it's inside the request's lock and idempotency key. The response is
/// buffered until the transaction completes.
/// </summary>
internal sealed class FencedRequests(LockRejections rejections, ILogger<FencedRequests> logger)
{
    // Twice the size of the largest response that can be stored.
    private const int MaxResponseMiB = 32;

    public Task RunAsync(HttpContext context, FencedEndpoint endpoint)
    {
        var feature = endpoint.Lock is null ? null : context.Features.Get<ILockLeaseFeature>();

        // The request's lease includes the legacy lock names, so it also guards against instances of previous versions.
        var lease = (feature as RunningRequest)?.Lease ?? feature?.Lease;
        var mayBeLocked = lease is not null || feature is RunningRequest { MayGetLease: true };
        var needsTransaction = mayBeLocked || (IdempotentEndpoint.IsUnsafeMethod(context.Request.Method) && !IdempotentEndpoint.IsErrorPage(context));
        return needsTransaction ? RunFencedAsync(context, endpoint, lease, PendingResponse.Find(context)) : endpoint.Run(context);
    }

    private async Task RunFencedAsync(HttpContext context, FencedEndpoint endpoint, ILockLease? lease, PendingResponse? pending)
    {
        if (pending is not null)
        {
            var canBegin = await pending.BeginTransactionAsync().ConfigureAwait(false);
            if (!canBegin)
                return;
        }

        // If the request has a lease, the locking middleware has already entered a RunningRequest for it.
        var request = lease is null ? new RunningRequest(endpoint.Route, logger) { IsFenced = true } : null;
        using var abort = new AbortDetector(context);
        StoredResponse response;
        try
        {
            if (request is null)
                response = await RunAndCommitAsync().ConfigureAwait(false);
            else
                response = await request.RunAsync(RunAndCommitAsync).ConfigureAwait(false);
        }
        catch (LockException failure) when (failure is LockLostException or LockUnavailableException)
        {
            logger.TransactionFailed(endpoint.Route, failure);
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            if (pending is not null)
                pending.Suppress(failure as LockUnavailableException); // The idempotency middleware responds, and stores nothing.
            else
                await rejections.WriteUnavailableAsync(context, endpoint.Lock?.Policy.RetryAfter ?? Rejection.DefaultRetryAfter).ConfigureAwait(false);
            return;
        }
        catch (OperationCanceledException) when (pending is null && (abort.IsAborted || context.HasClientDisconnected()))
        {
            context.Response.StatusCode = StatusCodes.Status499ClientClosedRequest;
            return;
        }

        await StoredResponse.SendBodyAsync(context, response.Body!.Value).ConfigureAwait(false);

        Task<StoredResponse> RunAndCommitAsync() => CaptureAsync(context, endpoint, lease, pending, abort);
    }

    private static async Task<StoredResponse> CaptureAsync(
        HttpContext context, FencedEndpoint endpoint, ILockLease? lease, PendingResponse? pending, AbortDetector abort)
    {
        if (context.WebSockets.IsWebSocketRequest)
            RejectStream();

        // If a lock guards the transaction, the idempotency key's lease needs no fence row, because storing the response checks that lease's token.
        var isGuardedByLock = lease is not null && endpoint.Lock!.Policy.CanGuard();
        var guardLease = isGuardedByLock ? lease : pending?.Lease;
        var otherLease = isGuardedByLock ? pending?.Lease : lease;
        var run = new FencedRun(endpoint.Work, context.RequestServices);

        // The status code determines whether to commit. A filter that swallows an exception must therefore not be able to set a success status on a partial
        // response.
        var captured = CapturedResponse.Begin(context, MaxResponseMiB * 1024 * 1024, RejectStream, freezesOnStart: true);
        try
        {
            return await run.RunAsync(guardLease, otherLease, RespondAndCommitAsync, context.RequestAborted).ConfigureAwait(false);
        }
        catch
        {
            captured.ResetStatusAndHeaders();
            throw;
        }
        finally
        {
            captured.RestoreFeatures();
        }

        async Task<StoredResponse> RespondAndCommitAsync()
        {
            if (pending is not null)
                await run.MarkOutcomeUnknownAsync(pending.OutcomeUnknown, context.RequestAborted).ConfigureAwait(false);
            await endpoint.Run(context).ConfigureAwait(false);
            var response = await captured.EndAsync().ConfigureAwait(false);

            // A client disconnect doesn't roll back a handler that has succeeded. It also never cancels the cancellation token of an idempotent request.
            var commitCancellation = pending is not null || context.HasTimedOut() ? context.RequestAborted : CancellationToken.None;
            if (abort.IsAborted || commitCancellation.IsCancellationRequested)
                throw new OperationCanceledException(commitCancellation);
            ThrowIfTruncated(context, response);
            if (!response.IsSuccess)
                return response;

            if (HandlerFailureFilter.TryConsumeFailure(context))
            {
                pending?.Discard();
                return response;
            }

            var responseRecord = pending?.PrepareTransactionRecord(response);
            await run.CommitAsync(responseRecord, commitCancellation).ConfigureAwait(false);
            pending?.OnCommitted();
            return response;
        }

        void RejectStream() => throw new InvalidOperationException(
            $"The endpoint '{endpoint.Route}' is [Fenced], so its response is buffered until the commit. "
            + $"The response cannot be a stream, or larger than {MaxResponseMiB} MiB. Send it from another endpoint.");
    }

    // Many results return normally when they are canceled. A result that enumerates lazily might have done only part of the work by then.
    private static void ThrowIfTruncated(HttpContext context, StoredResponse response)
    {
        var isRequestAborted = context.RequestAborted.IsCancellationRequested;
        if (HttpMethods.IsHead(context.Request.Method))
            return;
        if (!TruncationDetector.IsTruncated(response, context.Response.ContentLength, canceledBeforeStart: isRequestAborted, canceled: isRequestAborted))
            return;

        context.RequestAborted.ThrowIfCancellationRequested();
        throw new InvalidOperationException(
            "The response of a [Fenced] endpoint was cut off, possibly by an exception that a filter swallowed. Nothing is committed.");
    }
}
