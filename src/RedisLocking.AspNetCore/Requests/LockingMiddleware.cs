using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Leases;
using RedisLocking.AspNetCore.Rejections;
using RedisLocking.Core.Attributes.Policies;

namespace RedisLocking.AspNetCore.Requests;

/// <summary>Takes the lock of a request to a locked endpoint, or answers the request itself.</summary>
internal sealed class LockingMiddleware(
    RequestDelegate next,
    EndpointLocks locks,
    LockedRun run,
    LockRejections rejections,
    RequestMetrics metrics,
    IOptions<LockingOptions> options,
    ILogger<LockingMiddleware> logger)
{
    private readonly int _maxBodyBytes = options.Value.MaxBodyBytes;

    // A request that takes no lock costs two look-ups and no async frame.
    public Task InvokeAsync(HttpContext context)
    {
        if (context.GetEndpoint() is not { } endpoint || locks.Find(endpoint) is not { } endpointLock)
            return next(context);

        GuardedEndpoint.ThrowIfFenceIsOff(endpoint);
        return endpointLock.IsTakenBy(context.Request.Method) ? InvokeLockedAsync(context, endpointLock) : RunWithoutLockAsync(context, endpointLock);
    }

    private static bool IsPage(HttpResponse response) =>
        response.StatusCode == StatusCodes.Status200OK && response.ContentType?.StartsWith("text/html", StringComparison.OrdinalIgnoreCase) is true;

    private Task RunWithoutLockAsync(HttpContext context, EndpointLock endpointLock)
    {
        context.Features.Set<ILockLeaseFeature>(new LockLeaseFeature(endpointLock.Locked, Lease: null));
        return next(context);
    }

    private async Task InvokeLockedAsync(HttpContext context, EndpointLock endpointLock)
    {
        if (await ReadNamesAsync(context, endpointLock).ConfigureAwait(false) is not { } names)
            return;
        if (names.All.Count == 0)
        {
            await RunWithoutValueAsync(context, endpointLock, names).ConfigureAwait(false);
            return;
        }

        var (tags, policy) = (endpointLock.Tags, endpointLock.Policy);
        var askedAt = metrics.Now();
        ILockLease? lease;
        try
        {
            lease = (await endpointLock.TryAcquireAsync(names, context.RequestAborted).ConfigureAwait(false)).Lease;
        }
        catch (LockUnavailableException failure) when (policy.WhenUnavailable == WhenUnavailable.Proceed && !failure.IsOtherKind)
        {
            metrics.Asked(tags, RequestResults.Proceeded, askedAt);
            logger.Proceeds(tags.Route, tags.Policy, failure);
            await RunWithoutLockAsync(context, endpointLock).ConfigureAwait(false);
            return;
        }
        catch (LockUnavailableException failure)
        {
            metrics.Asked(tags, RequestResults.Unavailable, askedAt);
            logger.RefusedUnavailable(tags.Route, failure);
            await rejections.UnavailableAsync(context, policy.RetryAfter).ConfigureAwait(false);
            return;
        }
        catch (OperationCanceledException) when (context.HasClientHungUp())
        {
            metrics.Asked(tags, RequestResults.Cancelled, askedAt);
            logger.GivenUp(tags.Route);
            context.Response.StatusCode = StatusCodes.Status499ClientClosedRequest;
            return;
        }

        if (lease is not null)
        {
            metrics.Asked(tags, RequestResults.Granted, askedAt);
            await run.RunAsync(context, next, lease, names, endpointLock).ConfigureAwait(false);
            return;
        }

        metrics.Asked(tags, RequestResults.Conflict, askedAt);
        logger.Refused(tags.Route);
        await rejections.ConflictAsync(context, policy.RetryAfter, FindForm(endpointLock)).ConfigureAwait(false);
    }

    private Func<LockRejectedContext, Task>? FindForm(EndpointLock endpointLock) =>
        endpointLock.Locked.ShowConflictInForm ? refusal => RefusedForms.ShowAsync(refusal, context => RunWithoutLockAsync(context, endpointLock)) : null;

    // With a wrong placeholder, no request would ever take the lock.
    private async Task RunWithoutValueAsync(HttpContext context, EndpointLock endpointLock, RequestNames names)
    {
        metrics.Count(endpointLock.Tags, RequestResults.NoValue);
        await RunWithoutLockAsync(context, endpointLock).ConfigureAwait(false);

        // A page shows the failed validation of an empty field with status 200.
        var isRefused = context.Response.StatusCode >= StatusCodes.Status400BadRequest || (IsPage(context.Response) && !names.IsAnyAbsent);
        if (!isRefused && endpointLock.MissingValue.TryTake())
            logger.SucceededWithoutValue(endpointLock.Tags.Route, names.Missing!.Text);
    }

    private async ValueTask<RequestNames?> ReadNamesAsync(HttpContext context, EndpointLock endpointLock)
    {
        try
        {
            return await endpointLock.Names.ReadAsync(context, _maxBodyBytes).ConfigureAwait(false);
        }
        catch (Exception failure) when (UnusableRequest.Of(failure) is { } unusable)
        {
            metrics.Count(endpointLock.Tags, RequestResults.Invalid);
            logger.RefusedInvalid(endpointLock.Tags.Route, unusable.StatusCode, unusable.Why);
            await rejections.InvalidAsync(context, unusable).ConfigureAwait(false);
            return null;
        }
    }
}
