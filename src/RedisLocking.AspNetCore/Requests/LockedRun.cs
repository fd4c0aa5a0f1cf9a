using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Responses;
using RedisLocking.AspNetCore.Transactions;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.AspNetCore.Requests;

/// <summary>Runs an endpoint under its lease. Releases the lease, or at least sends the release, before the end of the response is sent.</summary>
internal sealed class LockedRun(RequestMetrics metrics, ILogger<LockedRun> logger, TimeProvider? time = null, IServiceProviderIsService? services = null)
{
    private readonly LockLeaseAccessor _flow = new();
    private readonly TimeProvider _time = time ?? TimeProvider.System;

    // Asking the request's services would create a scope for an endpoint that needs none.
    private readonly bool _keepsLocks = services?.IsService(typeof(ApplicationTransactions)) ?? true;

    public RunningRequest Describe(HttpContext context, Endpoint endpoint, EndpointLock endpointLock) => new(endpointLock.Tags.Route, logger)
    {
        Policy = endpointLock.Policy,
        IsFenced = FencedEndpoints.Includes(endpoint),
        Transactions = _keepsLocks ? ApplicationTransactions.Of(context.RequestServices) : null,
    };

    public async Task RunAsync(HttpContext context, RequestDelegate next, LockedRequest request)
    {
        var grantedAt = metrics.Now();
        var response = HeldResponse.HoldEndOf(context, _time);
        context.Features.Set<ILockLeaseFeature>(request);
        try
        {
            request.Running.Enter();
            using (_flow.Follow(() => (request.Lease, request.Parts)))
                await next(context).ConfigureAwait(false);
        }
        finally
        {
            response.OnEndpointReturned();
            await request.StopAbortsAsync().ConfigureAwait(false);
            var release = request.Running.End() is { } lease ? EndAsync(lease, request.Lock.Tags, grantedAt) : Task.CompletedTask;
            if (OpenRelease.Of(context) is { } open)
                open.Answered = release;
            else
                await release.ConfigureAwait(false);

            context.Features.Set<ILockLeaseFeature>(null); // An error page that runs the pipeline again holds no lock.
            await response.LetGoAsync().ConfigureAwait(false);
        }
    }

    private async Task EndAsync(ILockLease lease, RequestTags tags, long grantedAt)
    {
        if (lease is IBackgroundReleasable { ReleasesInBackground: true })
        {
            await lease.DisposeAsync().ConfigureAwait(false);
            _ = ReleaseAsync(lease, tags); // Gets the answer to the release that was sent, and logs it.
        }
        else
        {
            await ReleaseAsync(lease, tags).ConfigureAwait(false);
        }

        metrics.Released(tags, grantedAt);
    }

    // The provider's operation deadline limits the time. If the release fails, the result of the endpoint does not change.
    private async Task ReleaseAsync(ILockLease lease, RequestTags tags)
    {
        try
        {
            if (!await lease.ReleaseAsync().ConfigureAwait(false))
                logger.Lost(tags.Route);
        }
        catch (Exception failure)
        {
            logger.ReleaseFailed(tags.Route, failure);
        }
    }
}
