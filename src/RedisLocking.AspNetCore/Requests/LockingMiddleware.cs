using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Rejections;
using RedisLocking.Core.Attributes.Policies;

namespace RedisLocking.AspNetCore.Requests;

/// <summary>Takes the lock of a request to a locked endpoint, or answers the request itself.</summary>
internal sealed class LockingMiddleware(
    RequestDelegate next,
    EndpointLocks locks,
    RequestLocker locker,
    RequestMetrics metrics,
    IOptions<LockingOptions> options,
    ILogger<LockingMiddleware> logger)
{
    private readonly int _maxBodyBytes = options.Value.MaxBodyBytes;

    // A request that takes no lock costs two look-ups and no async frame.
    public Task InvokeAsync(HttpContext context) => context.GetEndpoint() is { } endpoint ? RunAsync(context, endpoint) : next(context);

    public Task RunAsync(HttpContext context, Endpoint endpoint)
    {
        if (locks.Find(endpoint) is not { } endpointLock)
            return next(context);

        GuardedEndpoint.ThrowIfFenceIsOff(endpoint);
        return endpointLock.IsTakenBy(context.Request.Method) ? RunLockedAsync(context, endpointLock) : RunWithoutLockAsync(context, endpointLock);
    }

    /// <summary>A request can be routed again, to an error page or by a rewrite. The lock of its first endpoint does not count for the second.</summary>
    public static bool HasRunFor(LockedAttribute locked, HttpContext context) => context.Features.Get<ILockLeaseFeature>() switch
    {
        LockedRequest request => ReferenceEquals(request.Lock.Locked, locked),
        WithoutLease without => ReferenceEquals(without.Locked, locked),
        var other => other is not null,
    };

    private static bool IsPage(HttpResponse response) =>
        response.StatusCode == StatusCodes.Status200OK && response.ContentType?.StartsWith("text/html", StringComparison.OrdinalIgnoreCase) is true;

    private Task RunWithoutLockAsync(HttpContext context, EndpointLock endpointLock)
    {
        context.Features.Set<ILockLeaseFeature>(new WithoutLease(endpointLock.Locked));
        return next(context);
    }

    private async Task RunLockedAsync(HttpContext context, EndpointLock endpointLock)
    {
        LockedRequest request;
        try
        {
            var values = await endpointLock.Names.ReadAsync(context, _maxBodyBytes).ConfigureAwait(false);
            request = new LockedRequest(context, endpointLock, values, locker);
        }
        catch (Exception failure) when (UnusableRequest.Of(failure) is { } unusable)
        {
            await locker.Invalid(endpointLock, unusable).ExecuteAsync(context).ConfigureAwait(false);
            return;
        }

        var refusal = request.Names is { All: [_, ..] guessed }
            ? request.Note(await locker.AcquireAsync(context, endpointLock, guessed, endpointLock.Policy.Wait).ConfigureAwait(false))
            : null;
        if (refusal is not null)
            await refusal.ExecuteAsync(context, page => RunWithoutLockAsync(page, endpointLock)).ConfigureAwait(false);
        else if (request.Lease is not null || request.MayGetLease || (endpointLock.Names.Rules.RefusesNothing && request.Names is { All: [] }))
            await request.RunAsync(request.NeedsBinder ? bound => RunBinderAsync(bound, request) : next).ConfigureAwait(false);
        else
            await RunWithoutLockAsync(context, endpointLock).ConfigureAwait(false);

        if (request is { IsRefused: false, Names: { All.Count: 0 } names })
            ReportWithoutValue(context.Response, endpointLock, names);
    }

    // A binder that refuses the request calls no filter. The client then gets the reason that we have found.
    private async Task RunBinderAsync(HttpContext context, LockedRequest request)
    {
        var response = context.Response;
        try
        {
            await next(context).ConfigureAwait(false);
        }
        catch (BadHttpRequestException unbound) when (request.NeedsBinder && !response.HasStarted)
        {
            response.StatusCode = unbound.StatusCode;
        }

        if (request.NeedsBinder && response is { HasStarted: false, StatusCode: StatusCodes.Status400BadRequest or StatusCodes.Status415UnsupportedMediaType })
            await (await LockedRequest.CheckAsync(context, arguments: default).ConfigureAwait(false))!.ExecuteAsync(context).ConfigureAwait(false);
    }

    // With a wrong placeholder, no request would ever take the lock.
    private void ReportWithoutValue(HttpResponse response, EndpointLock endpointLock, RequestNames names)
    {
        metrics.Count(endpointLock.Tags, RequestResults.NoValue);

        // A page shows the failed validation of an empty field with status 200.
        var isRefused = response.StatusCode >= StatusCodes.Status400BadRequest || (IsPage(response) && !names.IsAnyAbsent);
        if (!isRefused && endpointLock.MissingValue.TryTake())
            logger.SucceededWithoutValue(endpointLock.Tags.Route, names.Missing!.Text);
    }

    private sealed record WithoutLease(LockedAttribute Locked) : ILockLeaseFeature
    {
        public ILockLease? Lease => null;
    }
}
