using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Rejections;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.AspNetCore.Requests;

/// <summary>Acquires and releases the locks of requests, creates their rejections, and records the metrics and logs.</summary>
internal sealed class RequestLocker(
    LockRejections rejections, RequestMetrics metrics, ILogger<LockingMiddleware> logger, ILoggerFactory loggers,
    TimeProvider? time = null, IServiceProviderIsService? services = null)
{
    private static readonly Refusal HungUp =
        new(static (context, _) => Task.FromResult(context.Response.StatusCode = StatusCodes.Status499ClientClosedRequest));

    // Checked in advance, because accessing RequestServices would create a scope for an endpoint that doesn't need one.
    private readonly bool _keepsLocks = services?.IsService(typeof(ApplicationTransactions)) ?? true;

    public TimeProvider Time { get; } = time ?? TimeProvider.System;

    /// <summary>Gets the logger for events after the acquisition. Its category is stable, because applications can filter by it.</summary>
    public ILogger Logger { get; } = loggers.CreateLogger("RedisLocking.AspNetCore.Requests.LockedRun");

    public ApplicationTransactions? TransactionsOf(HttpContext context) => _keepsLocks ? ApplicationTransactions.Of(context.RequestServices) : null;

    public async ValueTask<RequestAttempt> AcquireAsync(HttpContext context, EndpointLock endpointLock, IReadOnlyList<LockName> names, TimeSpan wait)
    {
        var tags = endpointLock.Tags;
        var policy = endpointLock.Policy;
        var askedAt = metrics.Now();
        try
        {
            var attempt = await endpointLock.TryAcquireAsync(names, wait, context.RequestAborted).ConfigureAwait(false);
            var lease = attempt.Lease;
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

    /// <summary>Releases the lease, or only sends the release if it runs in the background. A failure is logged and doesn't affect the response.</summary>
    public async Task ReleaseAsync(ILockLease lease, RequestTags tags, long grantedAt)
    {
        if (lease is IBackgroundReleasable { ReleasesInBackground: true })
        {
            await lease.DisposeAsync().ConfigureAwait(false);
            _ = ReleaseAndLogAsync(lease, tags); // Observes the result of the release that was just sent.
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

    // The provider's operation deadline limits how long the release can take.
    private async Task ReleaseAndLogAsync(ILockLease lease, RequestTags tags)
    {
        try
        {
            var wasHeld = await lease.ReleaseAsync().ConfigureAwait(false);
            if (!wasHeld)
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
        var retryAfter = endpointLock.Policy.RetryAfter;
        var showsForm = endpointLock.Locked.ShowConflictInForm;
        return new Refusal((context, page) =>
            rejections.ConflictAsync(context, retryAfter, showsForm && page is not null ? refusal => RefusedForms.ShowAsync(refusal, page) : null));
    }
}

/// <summary>The result of an acquire attempt. It has neither a lease nor a rejection if the request proceeds because the store is unavailable.</summary>
internal readonly record struct RequestAttempt(ILockLease? Lease = null, Refusal? Refusal = null, TimeSpan Waited = default);
