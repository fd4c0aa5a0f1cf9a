using System.Reflection;
using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Core.Requests.SetUp;

namespace RedisLocking.AspNetCore.SetUp;

/// <summary>
/// Finds attributes that FastEndpoints ignores. The attributes of a class with a <c>Configure()</c> method aren't added to the endpoint's metadata.
/// An analyzer can't report that, because <c>WithLockAttributesOf</c> might add them elsewhere.
/// </summary>
internal static class FastEndpointClasses
{
    public static IEnumerable<UnenforcedAttributeUsage> FindIgnoredAttributes(Endpoint endpoint)
    {
        if (FastEndpoint.Find(endpoint)?.EndpointType is not { } type)
            yield break;

        if (IsIgnored<LockedAttribute>(type, endpoint, static (first, second) => first.Templates.SequenceEqual(second.Templates, StringComparer.Ordinal)))
            yield return CreateError(type, UnenforcedAttributeUsage.Locked);
        if (IsIgnored<IdempotentAttribute>(type, endpoint, static (first, second) => first.Policy == second.Policy))
            yield return CreateError(type, UnenforcedAttributeUsage.Idempotent);

        var declaredFences = type.GetCustomAttributes(typeof(IFencedWork), inherit: true);
        if (declaredFences.Except(endpoint.Metadata.GetOrderedMetadata<IFencedWork>()).Any())
            yield return CreateError(type, UnenforcedAttributeUsage.Fenced);
    }

    /// <summary>Returns an error message if the endpoint's lock overrides a different lock on its request class, otherwise null.</summary>
    public static string? FindOverriddenLock(Endpoint endpoint)
    {
        if (FastEndpoint.Find(endpoint) is not { RequestClassLock: { } requestLock } fastEndpoint)
            return null;
        if (EffectiveLock.Find(endpoint.Metadata) is not { } endpointLock)
            return null;
        if (endpointLock.Templates.SequenceEqual(requestLock.Templates, StringComparer.Ordinal))
            return null;

        return $"The lock on the endpoint {fastEndpoint.EndpointType?.FullName} "
            + $"overrides the lock on its request class {fastEndpoint.RequestType!.Name}. "
            + "Specify all locks in one [Locked] attribute.";
    }

    // Compare the attributes, because the endpoint might have a different one of the same type, for example from its group.
    private static bool IsIgnored<TAttribute>(Type type, Endpoint endpoint, Func<TAttribute, TAttribute, bool> areSame)
        where TAttribute : Attribute =>
        type.GetCustomAttribute<TAttribute>(inherit: true) is { } declared
        && !endpoint.Metadata.GetOrderedMetadata<TAttribute>().Any(applied => areSame(declared, applied));

    private static UnenforcedAttributeUsage CreateError(Type type, string name) => new(
        AttributePlaces.Endpoints,
        name,
        $"The endpoint {type.FullName} is [{name}], but FastEndpoints does not add the attribute to the endpoint's metadata. "
        + "Call app.UseFastEndpoints(c => c.Endpoints.Configurator = ep => ep.Options(b => b.WithLockAttributesOf(ep.EndpointType))).");
}
