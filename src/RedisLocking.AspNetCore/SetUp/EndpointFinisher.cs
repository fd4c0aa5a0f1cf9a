using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Abstractions;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Frameworks;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.SetUp;

/// <summary>
/// Prepares a mapped endpoint to serve requests: adds the attributes that are missing from its metadata, and the check that compares the handler's
/// arguments with the lock names. Routing and the startup checks both use this class, so that they see equivalent endpoints.
/// </summary>
internal sealed class EndpointFinisher(ApplicationEndpoints endpoints, RouteSelectionRegistry selections)
{
    public static bool NeedsMiddleware(Endpoint endpoint) =>
        EffectiveLock.Find(endpoint.Metadata) is not null
        || IdempotentEndpoints.FindEffectiveAttribute(endpoint.Metadata) is not null
        || endpoint.IsFenced();

    /// <summary>Adds the attributes that apply to the endpoint but are missing from its metadata. Returns the same instance if there are none.</summary>
    public Endpoint AddAttributes(Endpoint endpoint) => EffectiveLock.AddRequestClassLock(selections.ApplyConventions(endpoint));

    /// <summary>Adds the check that runs between model binding and the handler, if the endpoint's framework supports it.</summary>
    /// <param name="endpoint">An endpoint that requires middleware.</param>
    /// <param name="isOriginal">
    /// False if other code has replaced the mapped endpoint. The check is then omitted for a minimal API, because adding it could run the delegate that
    /// was built at startup instead of the replacement.
    /// </param>
    public Endpoint AddArgumentCheck(Endpoint endpoint, bool isOriginal = true)
    {
        if (endpoint.Metadata.GetMetadata<ActionDescriptor>() is not null)
            return ActionArgumentsFilter.AddTo(endpoint);
        if (FastEndpoint.Find(endpoint) is { } fastEndpoint)
            return FastEndpointsPreProcessor.AddTo(endpoint, fastEndpoint);
        return isOriginal ? AddMinimalApiCheck(endpoint) : endpoint;
    }

    private Endpoint AddMinimalApiCheck(Endpoint endpoint)
    {
        if (endpoints.FindWithFilter(endpoint) is not { RequestDelegate: { } run } filtered)
            return endpoint;

        return endpoint.With(MinimalApiFilter.Find(filtered)!.Wrap(run, filtered.Metadata), new ArgumentCheckMetadata());
    }
}
