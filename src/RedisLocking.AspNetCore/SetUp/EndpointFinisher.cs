using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Abstractions;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Frameworks;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Transactions;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.SetUp;

/// <summary>Converts a mapped endpoint into the endpoint that serves its requests. Routing and the startup checks both use this class.</summary>
internal sealed class EndpointFinisher(ApplicationEndpoints endpoints, RouteChoices choices)
{
    public static bool NeedsMiddleware(Endpoint endpoint) =>
        EffectiveLock.Of(endpoint.Metadata) is not null
        || IdempotentEndpoints.Effective(endpoint.Metadata) is not null
        || FencedEndpoints.Includes(endpoint);

    /// <summary>Adds the attributes that apply to the endpoint but are missing from its metadata. Returns the same instance if there are none.</summary>
    public Endpoint AddAttributes(Endpoint endpoint) => EffectiveLock.WithLockOfRequest(choices.Complete(endpoint));

    /// <summary>Adds the check that runs between model binding and the handler, if the endpoint's framework supports it.</summary>
    /// <param name="endpoint">An endpoint that requires middleware.</param>
    /// <param name="isAsMapped">False if other code has replaced the endpoint. Its delegate must then run instead of the delegate of a copy.</param>
    public Endpoint ShowArguments(Endpoint endpoint, bool isAsMapped = true)
    {
        if (endpoint.Metadata.GetMetadata<ActionDescriptor>() is not null)
            return ActionArguments.Show(endpoint);
        if (FastEndpoint.Of(endpoint) is { } fastEndpoint)
            return FastEndpointArguments.Show(endpoint, fastEndpoint);
        return isAsMapped ? ShowMinimalApiArguments(endpoint) : endpoint;
    }

    private Endpoint ShowMinimalApiArguments(Endpoint endpoint) =>
        endpoints.FindWithFilter(endpoint)?.RequestDelegate is { } filtered
            ? endpoint.With(MinimalApiFilter.HideErrorStatus(filtered), new ShowsArguments())
            : endpoint;
}
