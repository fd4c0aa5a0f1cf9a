using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Transactions;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.SetUp;

/// <summary>
/// Prevents an endpoint from running without its middleware. Routing gets a replacement for each endpoint with an attribute, which
/// first checks that the middleware has run. Routing does not call the guard for other routes.
/// </summary>
internal sealed class EndpointGuard(MissingMiddleware missing) : MatcherPolicy, IEndpointSelectorPolicy
{
    private readonly ConditionalWeakTable<Endpoint, Endpoint> _guarded = [];

    // Runs after all others, so that dynamic endpoints are already replaced by real ones.
    public override int Order => int.MaxValue;

    public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        return ContainsDynamicEndpoints(endpoints) || endpoints.Any(NeedsMiddleware);
    }

    public Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
    {
        ArgumentNullException.ThrowIfNull(candidates);
        for (var index = 0; index < candidates.Count; index++)
        {
            ref var candidate = ref candidates[index];
            if (!candidates.IsValidCandidate(index) || candidate.Endpoint is not { } endpoint || !NeedsMiddleware(endpoint))
                continue;

            candidates.ReplaceEndpoint(index, _guarded.GetOrAdd(endpoint, Guard, missing), candidate.Values);

            // UseAntiforgery reads a form before the supplied middleware can compare it with that of a repeated request.
            if (missing.Supplies && missing.MayHaveKey(endpoint, httpContext.Request) && FormBody.IsForm(httpContext.Request))
                httpContext.Request.EnableBuffering();
        }

        return Task.CompletedTask;
    }

    public static bool NeedsMiddleware(Endpoint endpoint) =>
        EffectiveLock.Of(endpoint.Metadata) is not null || IdempotentEndpoints.Effective(endpoint.Metadata) is not null || FencedEndpoints.Includes(endpoint);

    // The target of a fallback or of a dynamic route has no route of its own.
    private static Endpoint Guard(Endpoint endpoint, MissingMiddleware missing)
    {
        if (endpoint.RequestDelegate is null)
            return endpoint;

        var run = missing.Around(endpoint, endpoint.RequestDelegate);
        var metadata = new EndpointMetadataCollection([.. endpoint.Metadata, new GuardedEndpoint()]);
        return endpoint is RouteEndpoint routed
            ? new RouteEndpoint(run, routed.RoutePattern, routed.Order, metadata, routed.DisplayName)
            : new Endpoint(run, metadata, endpoint.DisplayName);
    }
}
