using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Core.Attributes.Policies;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>Finds the lock of an endpoint. The result is cached as long as the endpoint exists.</summary>
internal sealed class EndpointLocks
{
    private readonly ConditionalWeakTable<Endpoint, EndpointLock?> _known = [];
    private readonly ConditionalWeakTable<Endpoint, EndpointLock?>.CreateValueCallback _learn;
    private readonly IServiceProvider _services;
    private readonly IOptions<LockPolicies> _policies;

    public EndpointLocks(IServiceProvider services, IOptions<LockPolicies> policies)
    {
        _services = services;
        _policies = policies;
        _learn = endpoint => EffectiveLock.Of(endpoint.Metadata) is { } locked ? Make(endpoint, locked) : null;
    }

    /// <summary>The lock of the endpoint. Null if it takes none.</summary>
    /// <exception cref="InvalidOperationException">The lock of the endpoint is wrong. This is found at startup.</exception>
    public EndpointLock? Find(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<LockedAttribute>() is null ? null : _known.GetValue(endpoint, _learn);

    private EndpointLock Make(Endpoint endpoint, LockedAttribute locked)
    {
        try
        {
            if (locked.Inner is not null)
                throw new FormatException($"{nameof(LockedAttribute.Inner)} of [Locked] is for a message that wraps another one. Remove it.");
            if (locked.Templates.Count == 0)
                throw new FormatException("[Locked] has no name: write [Locked(\"order:{id}\")].");

            var (policy, policyName) = Policy(endpoint, locked);
            var rules = new ValueRules(policy.WhenValueIsMissing, _policies.Value.AcceptAnyValue);
            var names = new NameReader(locked.Templates, new EndpointBindings(endpoint, _services), rules);
            var methods = LockedMethods.Of(endpoint, locked, names);
            if (locked.ShowConflictInForm)
                RefusedForms.ThrowIfImpossible(endpoint, methods);
            return new EndpointLock(locked, names, methods, policy, _services, new RequestTags(Route(endpoint), policyName))
            {
                IsFenced = endpoint.Metadata.GetMetadata<IFencedWork>() is not null,
            };
        }
        catch (Exception mistake) when (mistake is FormatException or ArgumentException)
        {
            throw new InvalidOperationException($"The endpoint '{endpoint.DisplayName}' cannot take its lock. {mistake.Message}", mistake);
        }
    }

    private (LockPolicy Policy, string Name) Policy(Endpoint endpoint, LockedAttribute locked)
    {
        var inline = endpoint.Metadata.GetOrderedMetadata<InlinePolicy>().LastOrDefault(inline => inline.Locked == locked);
        return inline is not null
            ? (new LockPolicies { Default = inline.Policy, AcceptAnyValue = _policies.Value.AcceptAnyValue }.For(locked), "own")
            : (_policies.Value.For(locked), locked.Policy ?? "default");
    }

    public static string Route(Endpoint endpoint) => (endpoint as RouteEndpoint)?.RoutePattern.RawText ?? endpoint.DisplayName ?? "";
}
