using System.Reflection;
using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>
/// Verifies that an endpoint doesn't drop a lock by accident. Only its last lock setting applies, whereas its authorization policies and filters are
/// combined. A setting is a <see cref="LockedAttribute"/> or a <see cref="DisableLockingAttribute"/>.
/// </summary>
internal static class OverriddenLocks
{
    /// <exception cref="FormatException">A lock is dropped, and no setting states that this is intended.</exception>
    public static void ThrowIfDropped(Endpoint endpoint)
    {
        // Read the declared settings even if the endpoint isn't locked, because a contradictory pair might be the reason.
        var hierarchies = GetMembers(endpoint).Select(GetDeclaredSettings).ToList();
        if (EffectiveLock.Find(endpoint.Metadata) is not { } locked)
            return;

        var dropped = GetIntendedLocks(endpoint, hierarchies)
            .Where(other => !LockedMethods.Excludes(endpoint, other))
            .SelectMany(static other => other.Templates)
            .Except(locked.Templates, StringComparer.Ordinal)
            .ToList();
        if (dropped.Count == 0)
            return;

        var applied = Quote(locked.Templates);
        throw new FormatException(
            $"It would acquire {applied} but not {Quote(dropped)}, because only its last [Locked] attribute or RequireLock call applies. "
            + $"To acquire all of these locks, list them in that setting: {Quote(locked.Templates.Concat(dropped))}. Otherwise, set Replaces = true in it: "
            + $"[Locked({applied}, Replaces = true)] or RequireLock(new LockedAttribute({applied}) {{ Replaces = true }}).");
    }

    // Returns the locks from the highest precedence down to the first setting that explicitly discards the remaining ones.
    private static IEnumerable<LockedAttribute> GetIntendedLocks(Endpoint endpoint, List<List<Attribute>> hierarchies)
    {
        var settings = EffectiveAttribute<LockedAttribute, DisableLockingAttribute>.GetSettingsByPrecedence(endpoint.Metadata);
        settings.Reverse();
        foreach (var setting in settings.SelectMany(setting => GetHiddenSettings(setting, hierarchies).Prepend(setting)))
        {
            if (setting is not LockedAttribute locked)
                yield break;

            yield return locked;
            if (locked.Replaces)
                yield break;
        }
    }

    // The attribute of a derived member hides those of its base members, so they aren't in the metadata. Reflection creates new attribute
    // instances on each call, so the member is identified by the values of its attribute.
    private static IEnumerable<object> GetHiddenSettings(object setting, List<List<Attribute>> hierarchies) =>
        hierarchies.Where(hierarchy => AreEquivalent(hierarchy.FirstOrDefault(), setting)).SelectMany(static hierarchy => hierarchy.Skip(1));

    private static bool AreEquivalent(object? first, object second) =>
        first is LockedAttribute declared
        && second is LockedAttribute applied
        && declared.Replaces == applied.Replaces
        && declared.Templates.SequenceEqual(applied.Templates, StringComparer.Ordinal);

    private static IEnumerable<MemberInfo> GetMembers(Endpoint endpoint)
    {
        var fastEndpoint = FastEndpoint.Find(endpoint);
        MemberInfo?[] fastEndpointClasses = [fastEndpoint?.EndpointType, fastEndpoint?.RequestType];
        return EndpointMembers.FromMetadata(endpoint.Metadata).Concat(fastEndpointClasses.OfType<MemberInfo>());
    }

    // Returns the settings of the member and its base members, nearest first.
    private static List<Attribute> GetDeclaredSettings(MemberInfo member) =>
        [.. EndpointMembers.WithBaseMembers(member).Select(FindDeclaredSetting).OfType<Attribute>()];

    private static Attribute? FindDeclaredSetting(MemberInfo member)
    {
        Attribute? locked = member.GetCustomAttribute<LockedAttribute>(inherit: false);
        Attribute? disabled = member.GetCustomAttribute<DisableLockingAttribute>(inherit: false);
        if (locked is null || disabled is null)
            return locked ?? disabled;

        // The order of the two would decide whether the endpoint is locked, and inheritance doesn't preserve it.
        throw new FormatException(
            $"{member.Name} has both [Locked] and [DisableLocking]. Remove one of them. "
            + "To replace the lock of a group, controller, or base class, set Replaces = true in [Locked].");
    }

    private static string Quote(IEnumerable<string> templates) => string.Join(", ", templates.Select(static template => $"\"{template}\""));
}
