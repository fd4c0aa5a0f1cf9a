using System.Runtime.CompilerServices;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Values;
using MinimalJsonOptions = Microsoft.AspNetCore.Http.Json.JsonOptions;
using MvcJsonOptions = Microsoft.AspNetCore.Mvc.JsonOptions;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>Finds the lock of an endpoint. The result is cached as long as the endpoint exists.</summary>
internal sealed class EndpointLocks
{
    private readonly ConditionalWeakTable<Endpoint, Known> _known = [];
    private readonly ConditionalWeakTable<Endpoint, Known>.CreateValueCallback _learn;
    private readonly IServiceProvider _services;
    private readonly IOptions<LockPolicies> _policies;
    private readonly IOptions<MinimalJsonOptions> _minimalJson;
    private readonly IOptions<MvcJsonOptions> _mvcJson;

    public EndpointLocks(
        IServiceProvider services,
        IOptions<LockPolicies> policies,
        IOptions<MinimalJsonOptions> minimalJson,
        IOptions<MvcJsonOptions> mvcJson)
    {
        _services = services;
        _policies = policies;
        _minimalJson = minimalJson;
        _mvcJson = mvcJson;
        _learn = endpoint => new Known(EffectiveLock.Of(endpoint.Metadata) is { } locked ? Make(endpoint, locked) : null);
    }

    /// <summary>The lock of the endpoint. Null if it takes none.</summary>
    /// <exception cref="InvalidOperationException">The lock of the endpoint is wrong. This is found at startup.</exception>
    public EndpointLock? Find(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<LockedAttribute>() is null ? null : _known.GetValue(endpoint, _learn).Lock;

    private EndpointLock Make(Endpoint endpoint, LockedAttribute locked)
    {
        try
        {
            var patterns = Patterns(endpoint, locked);
            var (policy, policyName) = Policy(endpoint, locked);
            var methods = LockedMethods.Of(endpoint, locked, readsForm: patterns.Any(pattern => pattern.Reads("form")));
            return new EndpointLock(locked, patterns, methods, policy, _services, new RequestTags(Route(endpoint), policyName));
        }
        catch (Exception mistake) when (mistake is FormatException or ArgumentException)
        {
            throw new InvalidOperationException($"The endpoint '{endpoint.DisplayName}' cannot take its lock. {mistake.Message}", mistake);
        }
    }

    private NamePattern[] Patterns(Endpoint endpoint, LockedAttribute locked)
    {
        if (locked.Templates.Count == 0)
            throw new FormatException("[Locked] has no name: write [Locked(\"order:{id}\")].");

        var route = (endpoint as RouteEndpoint)?.RoutePattern;
        return [.. locked.Templates.Select(template => new NamePattern(template, route, Json(endpoint)))];
    }

    private (LockPolicy Policy, string Name) Policy(Endpoint endpoint, LockedAttribute locked)
    {
        var own = endpoint.Metadata.GetOrderedMetadata<OwnPolicy>().LastOrDefault(own => own.Locked == locked);
        return own is not null ? (own.Policy, "own") : (_policies.Value.For(locked), locked.Policy ?? "default");
    }

    // The name must contain the value that the handler's own binder reads.
    private JsonSerializerOptions Json(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<ActionDescriptor>() is null ? _minimalJson.Value.SerializerOptions : _mvcJson.Value.JsonSerializerOptions;

    public static string Route(Endpoint endpoint) => (endpoint as RouteEndpoint)?.RoutePattern.RawText ?? endpoint.DisplayName ?? "";

    private sealed record Known(EndpointLock? Lock);
}
