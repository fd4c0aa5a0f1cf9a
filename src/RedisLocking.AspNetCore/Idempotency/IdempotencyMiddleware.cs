using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Rejections;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Runs the first request with an idempotency key, and responds to duplicate requests without running the endpoint.</summary>
internal sealed class IdempotencyMiddleware(
    RequestDelegate next,
    IdempotentEndpoints endpoints,
    ILockProvider locks,
    IAnswerStore responseStore,
    CallerResolver callerResolver,
    IdempotentRun run,
    LockRejections rejections,
    RequestMetrics metrics,
    IOptions<AntiforgeryOptions> antiforgery,
    ILogger<IdempotencyMiddleware> logger)
{
    private static readonly RequestError MissingHeader = new(StatusCodes.Status400BadRequest, KeyHeader.MissingMessage);
    private static readonly RequestError InvalidHeader = new(StatusCodes.Status400BadRequest, KeyHeader.InvalidMessage);
    private static readonly RequestError UnacceptableEncoding = new(
        StatusCodes.Status406NotAcceptable, "The request was already processed. To get its response, send the original Accept-Encoding header.");

    /// <summary>
    /// Gets or sets a value indicating whether this middleware directly wraps the endpoint. If it does, all other middleware, such as the request
    /// timeouts middleware, runs before it.
    /// </summary>
    public bool IsInnermost { get; set; }

    // A request to an endpoint that isn't idempotent costs two lookups and no async state machine.
    public Task InvokeAsync(HttpContext context) => context.GetEndpoint() is { } endpoint ? RunAsync(context, endpoint) : next(context);

    public Task RunAsync(HttpContext context, Endpoint endpoint)
    {
        if (endpoints.Find(endpoint) is not { } idempotent)
            return next(context);

        GuardedEndpoint.ThrowIfFenceIsBypassed(endpoint);
        var mayHaveKey = idempotent.Key is not null || context.Request.Headers.ContainsKey(KeyHeader.Name);
        if (mayHaveKey)
            idempotent.MissingHeaderWarning?.TrySet();
        if (!IdempotentEndpoint.IsUnsafeMethod(context.Request.Method) || IdempotentEndpoint.IsErrorPage(context))
            return RunWithoutKeyAsync(context);

        return mayHaveKey || idempotent.Policy.RequireKey ? InvokeIdempotentAsync(context, idempotent) : RunWithMissingKeyAsync(context, idempotent);
    }

    private Task RunWithoutKeyAsync(HttpContext context)
    {
        context.Features.Set(IdempotencyFeature.WithoutKey);
        return next(context);
    }

    private async Task InvokeIdempotentAsync(HttpContext context, IdempotentEndpoint endpoint)
    {
        var holdsEndpointLock = context.Features.Get<ILockLeaseFeature>()?.Lease is not null;
        if (holdsEndpointLock)
        {
            if (endpoint.LockedBeforeReplayWarning.TrySet())
                logger.LockedBeforeReplay(endpoint.Tags.Route);
        }

        IdempotentRequest? request;
        try
        {
            request = await ReadAsync(context, endpoint).ConfigureAwait(false);
        }
        catch (Exception failure) when (RequestError.FromException(failure) is { } requestError)
        {
            var reason = failure is LockTemplateValueException ? LockRejectionReason.InvalidKey : LockRejectionReason.InvalidRequest;
            await RejectAsync(context, endpoint, requestError, reason).ConfigureAwait(false);
            return;
        }

        if (request is not null)
        {
            await RunOrRespondAsync(context, endpoint, request).ConfigureAwait(false);
        }
        else if (endpoint.Key is not null)
        {
            await RunWithMissingKeyAsync(context, endpoint).ConfigureAwait(false);
        }
        else
        {
            var error = string.IsNullOrEmpty(context.Request.Headers[KeyHeader.Name]) ? MissingHeader : InvalidHeader;
            await RejectAsync(context, endpoint, error, LockRejectionReason.InvalidKey).ConfigureAwait(false);
        }
    }

    // Runs a request that lacks its optional key. Its success is logged, because with an incorrect placeholder, no request would ever have a key.
    private async Task RunWithMissingKeyAsync(HttpContext context, IdempotentEndpoint endpoint)
    {
        await RunWithoutKeyAsync(context).ConfigureAwait(false);
        if (context.Response.StatusCode >= StatusCodes.Status400BadRequest)
            return;

        var isFirstWithoutHeader = endpoint.MissingHeaderWarning?.TrySet() is true;
        if (isFirstWithoutHeader)
            logger.SucceededWithoutHeader(endpoint.Tags.Route);

        if (endpoint.Key is not { } key || !key.CouldBeIn(context.Request))
            return;
        if (key.MissingKeyWarning.TrySet())
            logger.SucceededWithoutKey(endpoint.Tags.Route, string.Join(", ", key.Reader.Values.Select(static value => value.Placeholder)));
    }

    private async Task RunOrRespondAsync(HttpContext context, IdempotentEndpoint endpoint, IdempotentRequest request)
    {
        var tags = endpoint.Tags;
        var policy = endpoint.Policy;
        ILockLease? lease;
        Verdict verdict;
        try
        {
            (lease, verdict) = await BeginAsync(request, endpoint, context.RequestAborted).ConfigureAwait(false);
        }
        catch (LockUnavailableException failure) when (policy.WhenUnavailable == WhenUnavailable.Proceed)
        {
            metrics.CountIdempotent(tags, IdempotencyResults.Proceeded);
            logger.ProceedsWithoutRecord(tags.Route, tags.Policy, failure);
            await RunWithoutKeyAsync(context).ConfigureAwait(false);
            return;
        }
        catch (LockUnavailableException failure)
        {
            metrics.CountIdempotent(tags, IdempotencyResults.Unavailable);
            logger.RejectedUnavailable(tags.Route, failure);
            await rejections.WriteUnavailableAsync(context, policy.RetryAfter).ConfigureAwait(false);
            return;
        }
        catch (InvalidDataException unreadable)
        {
            metrics.CountIdempotent(tags, IdempotencyResults.Unavailable);
            logger.ResponseUnreadable(tags.Route, unreadable);
            await rejections.WriteUnavailableAsync(context, policy.RetryAfter).ConfigureAwait(false);
            return;
        }
        catch (OperationCanceledException) when (context.HasClientDisconnected())
        {
            metrics.CountIdempotent(tags, IdempotencyResults.Cancelled);
            context.Response.StatusCode = StatusCodes.Status499ClientClosedRequest;
            return;
        }

        if (verdict is Verdict.Run { Record: var record })
        {
            var pending = new PendingResponse(responseStore, policy, request, record, lease!);
            await run.RunAsync(context, GetPipelineWithHandlerStart(endpoint.Endpoint), endpoint, pending, IsInnermost).ConfigureAwait(false);
            return;
        }

        // A stored response can be read without the lock. After any other verdict, the client's next request might need the lock.
        var release = lease is null ? Task.CompletedTask : run.ReleaseAsync(lease, tags);
        if (verdict is not Verdict.Replay)
            await release.ConfigureAwait(false);
        await RespondAsync(context, endpoint, verdict).ConfigureAwait(false);
    }

    // An endpoint that wasn't selected by routing has no guard to report the start of its handler.
    private RequestDelegate GetPipelineWithHandlerStart(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<GuardedEndpoint>() is null ? HandlerStartFilter.Wrap(endpoint, next) : next;

    /// <summary>Acquires the key's lock and records the start of the request. If the lock isn't acquired, only reads the records.</summary>
    private async Task<(ILockLease? Lease, Verdict Verdict)> BeginAsync(
        IdempotentRequest request, IdempotentEndpoint endpoint, CancellationToken cancellationToken)
    {
        var records = new RequestRecords(responseStore, request, endpoint.Policy.KeepFor);
        var mutex = locks.Mutex(request.Shared.Name, endpoint.Policy.Lock.Lease);
        var (lease, found) = await records.TryAcquireAsync(mutex, endpoint.Policy.Wait, cancellationToken).ConfigureAwait(false);
        if (lease is null)
        {
            var verdict = await records.FindAsync(found, cancellationToken).ConfigureAwait(false);
            return (Lease: null, verdict);
        }

        try
        {
            var verdict = await records.BeginAsync(lease.FencingToken, found, cancellationToken).ConfigureAwait(false);
            return (lease, verdict);
        }
        catch
        {
            await run.ReleaseAsync(lease, endpoint.Tags).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Responds to a request without running the endpoint.</summary>
    private Task RespondAsync(HttpContext context, IdempotentEndpoint endpoint, Verdict verdict)
    {
        var replay = verdict is Verdict.Replay { Response: { Body: not null } stored } ? ContentCodings.AdaptToClient(stored, context.Request) : null;
        var result = verdict switch
        {
            Verdict.Reused => IdempotencyResults.Reused,
            Verdict.Busy => IdempotencyResults.Conflict,
            _ when replay is null => IdempotencyResults.Gone,
            _ => IdempotencyResults.Replayed,
        };
        metrics.CountIdempotent(endpoint.Tags, result);

        return verdict switch
        {
            _ when replay is not null => ReplayAsync(context, replay),
            Verdict.Reused => rejections.WriteKeyReusedAsync(context),
            Verdict.Replay { Response.IsOutcomeUnknown: true } => rejections.WriteOutcomeUnknownAsync(context),
            Verdict.Replay { Response.Body: null } => rejections.WriteResponseGoneAsync(context),
            Verdict.Replay => rejections.WriteInvalidAsync(context, UnacceptableEncoding),
            _ => rejections.WriteConflictAsync(context, endpoint.Policy.RetryAfter),
        };
    }

    private static Task ReplayAsync(HttpContext context, StoredResponse response)
    {
        response.ApplyStatusAndHeaders(context.Response);
        context.Response.Headers[StoredResponse.ReplayHeader] = "true";
        return StoredResponse.SendBodyAsync(context, response.Body!.Value);
    }

    /// <summary>Reads the request, or returns null if it has no valid key.</summary>
    private async ValueTask<IdempotentRequest?> ReadAsync(HttpContext context, IdempotentEndpoint endpoint)
    {
        var key = endpoint.Key is null
            ? KeyHeader.Find(context.Request)
            : await endpoint.Key.ReadAsync(context, endpoint.Policy.MaxRequestBytes).ConfigureAwait(false);
        if (key is null)
            return null;

        var caller = callerResolver.Resolve(context);
        return await IdempotentRequest.ReadAsync(context, endpoint, caller, key, antiforgery.Value).ConfigureAwait(false);
    }

    private Task RejectAsync(HttpContext context, IdempotentEndpoint endpoint, RequestError requestError, LockRejectionReason reason)
    {
        metrics.CountIdempotent(endpoint.Tags, IdempotencyResults.Invalid);
        logger.RejectedInvalid(endpoint.Tags.Route, requestError.StatusCode, requestError.Message);
        var isFormTooLarge = requestError.StatusCode is StatusCodes.Status413PayloadTooLarge && endpoint.Key is { IsInForm: true };
        if (isFormTooLarge)
        {
            if (endpoint.LargeFormWarning.TrySet())
                logger.FormTooLarge(endpoint.Tags.Route, endpoint.Policy.MaxRequestBytes);
        }

        return rejections.WriteInvalidAsync(context, requestError, reason);
    }
}
