using System.Reflection;
using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Core.Attributes.SetUp;

namespace RedisLocking.AspNetCore.SetUp;

/// <summary>
/// Finds attributes that FastEndpoints drops: those of a class with <c>Configure()</c> never become metadata of its endpoint. The compiler
/// cannot warn of that, because one line elsewhere can copy them.
/// </summary>
internal static class FastEndpointClasses
{
    public static IEnumerable<AttributeWithoutReader> FindUnread(Endpoint endpoint)
    {
        if (FastEndpoint.Of(endpoint)?.Class is not { } type)
            yield break;

        if (IsDropped<LockedAttribute>(type, endpoint, static (one, other) => one.Templates.SequenceEqual(other.Templates, StringComparer.Ordinal)))
            yield return Dropped(type, AttributeWithoutReader.Locked);
        if (IsDropped<IdempotentAttribute>(type, endpoint, static (one, other) => one.Policy == other.Policy))
            yield return Dropped(type, AttributeWithoutReader.Idempotent);
        if (type.GetCustomAttributes(typeof(IFencedWork), inherit: true).Except(endpoint.Metadata.GetOrderedMetadata<IFencedWork>()).Any())
            yield return Dropped(type, AttributeWithoutReader.Fenced);
    }

    /// <summary>Returns null unless the lock of the request class is lost, because the endpoint has another.</summary>
    public static string? FindOverruled(Endpoint endpoint) =>
        FastEndpoint.Of(endpoint) is { LockOfRequest: { } ofRequest } fast
        && EffectiveLock.Of(endpoint.Metadata) is { } own && !own.Templates.SequenceEqual(ofRequest.Templates, StringComparer.Ordinal)
            ? $"The endpoint {fast.Class?.FullName} has a lock of its own, so it does not take that of its request {fast.Request!.Name}. "
                + "Name all locks in one [Locked]."
            : null;

    // The endpoint may have another attribute, such as that of its group.
    private static bool IsDropped<TAttribute>(Type type, Endpoint endpoint, Func<TAttribute, TAttribute, bool> areSame)
        where TAttribute : Attribute =>
        type.GetCustomAttribute<TAttribute>(inherit: true) is { } own && !endpoint.Metadata.GetOrderedMetadata<TAttribute>().Any(passed => areSame(own, passed));

    private static AttributeWithoutReader Dropped(Type type, string name) => new(
        AttributePlaces.Endpoints,
        name,
        $"The endpoint {type.FullName} is [{name}], but FastEndpoints does not pass the attribute on. "
        + "Call app.UseFastEndpoints(c => c.Endpoints.Configurator = ep => ep.Options(b => b.WithLockAttributesOf(ep.EndpointType))).");
}
