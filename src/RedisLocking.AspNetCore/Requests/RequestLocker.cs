using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Rejections;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.AspNetCore.Requests;

/// <summary>Takes and releases locks for a request, or gives the answer that refuses it. It counts and logs the results.</summary>
internal sealed class RequestLocker(
    LockRejections rejections, RequestMetrics metrics, ILogger<LockingMiddleware> logger, ILoggerFactory loggers,
    TimeProvider? time = null, IServiceProviderIsService? services = null)
{
    private static readonly Refusal HungUp =
        new(static (context, _) => Task.FromResult(context.Response.StatusCode = StatusCodes.Status499ClientClosedRequest));

    // Asking the request's services would create a scope for an endpoint that needs none.
    private readonly bool _keepsLocks = services?.IsService(typeof(ApplicationTransactions)) ?? true;

    public TimeProvider Time { get; } = time ?? TimeProvider.System;

    /// <summary>For what happens after the grant. Filters of applications may name its category.</summary>
    public ILogger Logger { get; } = loggers.CreateLogger("RedisLocking.AspNetCore.Requests.LockedRun");

    public ApplicationTransactions? TransactionsOf(HttpContext context) => _keepsLocks ? ApplicationTransactions.Of(context.RequestServices) : null;

    public async ValueTask<RequestAttempt> AcquireAsync(HttpContext context, EndpointLock endpointLock, IReadOnlyList<LockName> names, TimeSpan wait)
    {
        var (tags, policy) = (endpointLock.Tags, endpointLock.Policy);
        var askedAt = metrics.Now();
        try
        {
            var lease = (await endpointLock.TryAcquireAsync(names, wait, context.RequestAborted).ConfigureAwait(false)).Lease;
            metrics.Asked(tags, lease is null ? RequestResults.Conflict : RequestResults.Granted, askedAt);
            return lease is null ? new(Refusal: Conflict(endpointLock)) : new(lease, Waited: metrics.Since(askedAt));
        }
        catch (LockUnavailableException failure) when (policy.WhenUnavailable == WhenUnavailable.Proceed && !failure.IsOtherKind)
        {
            metrics.Asked(tags, RequestResults.Proceeded, askedAt);
            logger.Proceeds(tags.Route, tags.Policy, failure);
            return default;
        }
        catch (LockUnavailableException failure)
        {
            metrics.Asked(tags, RequestResults.Unavailable, askedAt);
            logger.RefusedUnavailable(tags.Route, failure);
            return new(Refusal: Unavailable(policy));
        }
        catch (OperationCanceledException) when (context.HasClientHungUp())
        {
            metrics.Asked(tags, RequestResults.Cancelled, askedAt);
            logger.GivenUp(tags.Route);
            return new(Refusal: HungUp);
        }
    }

    /// <summary>Releases the lease, or at least sends the release. If that fails, the result of the endpoint does not change.</summary>
    public async Task ReleaseAsync(ILockLease lease, RequestTags tags, long grantedAt)
    {
        if (lease is IBackgroundReleasable { ReleasesInBackground: true })
        {
            await lease.DisposeAsync().ConfigureAwait(false);
            _ = ReleaseAndLogAsync(lease, tags); // Gets the answer to the release that was sent.
        }
        else
        {
            await ReleaseAndLogAsync(lease, tags).ConfigureAwait(false);
        }

        metrics.Released(tags, grantedAt);
    }

    public Refusal Invalid(EndpointLock endpointLock, UnusableRequest unusable)
    {
        metrics.Count(endpointLock.Tags, RequestResults.Invalid);
        logger.RefusedInvalid(endpointLock.Tags.Route, unusable.StatusCode, unusable.Why);
        return new Refusal((context, _) => rejections.InvalidAsync(context, unusable));
    }

    // The provider's operation deadline limits the time.
    private async Task ReleaseAndLogAsync(ILockLease lease, RequestTags tags)
    {
        try
        {
            if (!await lease.ReleaseAsync().ConfigureAwait(false))
                Logger.Lost(tags.Route);
        }
        catch (Exception failure)
        {
            Logger.ReleaseFailed(tags.Route, failure);
        }
    }

    private Refusal Unavailable(LockPolicy policy) => new((context, _) => rejections.UnavailableAsync(context, policy.RetryAfter));

    private Refusal Conflict(EndpointLock endpointLock)
    {
        logger.Refused(endpointLock.Tags.Route);
        var (retryAfter, showsForm) = (endpointLock.Policy.RetryAfter, endpointLock.Locked.ShowConflictInForm);
        return new Refusal((context, page) =>
            rejections.ConflictAsync(context, retryAfter, showsForm && page is not null ? refusal => RefusedForms.ShowAsync(refusal, page) : null));
    }
}

/// <summary>Has neither a lease nor a refusal if the policy is to proceed without the store.</summary>
internal readonly record struct RequestAttempt(ILockLease? Lease = null, Refusal? Refusal = null, TimeSpan Waited = default);
