using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Abstractions;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Frameworks;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Transactions;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.SetUp;

/// <summary>Makes of a mapped endpoint the one that serves its requests. Routing and the checks at the start see the same result.</summary>
internal sealed class EndpointFinisher(ApplicationEndpoints endpoints, RouteChoices choices)
{
    public static bool NeedsMiddleware(Endpoint endpoint) =>
        EffectiveLock.Of(endpoint.Metadata) is not null || IdempotentEndpoints.Effective(endpoint.Metadata) is not null || FencedEndpoints.Includes(endpoint);

    /// <summary>Adds the attributes that belong to the endpoint, and that its framework has not given it. Returns the same object if there are none.</summary>
    public Endpoint AddAttributes(Endpoint endpoint) => EffectiveLock.WithLockOfRequest(choices.Complete(endpoint));

    /// <summary>Lets the framework call us between its binder and its handler, if it can.</summary>
    /// <param name="endpoint">An endpoint that needs middleware.</param>
    /// <param name="isAsMapped">False if other code has replaced the endpoint. Its delegate must run then, and not that of a copy.</param>
    public Endpoint ShowArguments(Endpoint endpoint, bool isAsMapped = true) =>
        endpoint.Metadata.GetMetadata<ActionDescriptor>() is not null ? ActionArguments.Show(endpoint)
        : FastEndpoint.Of(endpoint) is { } fast ? FastEndpointArguments.Show(endpoint, fast)
        : isAsMapped ? ShowMinimalApiArguments(endpoint)
        : endpoint;

    private Endpoint ShowMinimalApiArguments(Endpoint endpoint) =>
        endpoints.FindWithFilter(endpoint)?.RequestDelegate is { } filtered
            ? endpoint.With(MinimalApiFilter.HideErrorStatus(filtered), new ShowsArguments())
            : endpoint;
}
