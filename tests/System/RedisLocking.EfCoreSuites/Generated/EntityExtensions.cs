using System.Collections;
using Microsoft.EntityFrameworkCore.ChangeTracking.Internal;
using Microsoft.EntityFrameworkCore.Internal;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EfCoreSuites.Generated;

/// <summary>Reads and writes entities through their model, without detecting changes.</summary>
internal static class EntityExtensions
{
    public static IEnumerable<INavigationBase> GetAllNavigations(this IEntityType type) =>
        type.GetNavigations().Concat<INavigationBase>(type.GetSkipNavigations()).Where(navigation => !navigation.IsShadowProperty());

    public static IEnumerable<INavigation> GetOwnedNavigations(this IEntityType type) =>
        type.GetNavigations().Where(navigation => navigation.ForeignKey.IsOwnership && !navigation.IsOnDependent);

    /// <summary>Returns the entry of an entity, or null if the context doesn't track it.</summary>
    public static InternalEntityEntry? FindEntry(this DbContext context, object entity)
    {
        var entry = context.GetDependencies().StateManager.TryGetEntry(entity, throwOnNonUniqueness: false);
        return entry is { EntityState: not EntityState.Detached } ? entry : null;
    }

    /// <summary>Returns the type and the key of an entity.</summary>
    public static string Identify(this DbContext context, object entity) => context.FindEntry(entity)?.Identify() ?? "untracked";

    public static string Identify(this InternalEntityEntry entry)
    {
        var keyValues = entry.EntityType.FindPrimaryKey()!.Properties.Select(property => ValueText.Format(entry, property));
        return $"{entry.EntityType.ShortName()}:{string.Join(',', keyValues)}";
    }

    /// <summary>Returns the entities in a navigation. They're sorted by key, except in JSON, where their order is stored.</summary>
    public static List<object> GetTargets(this DbContext context, INavigationBase navigation, object entity)
    {
        if (navigation.GetValue(entity) is not { } value)
            return [];
        if (!navigation.IsCollection)
            return [value];

        var targets = ((IEnumerable)value).Cast<object>();
        return navigation.TargetEntityType.IsMappedToJson() ? [.. targets] : [.. targets.OrderBy(context.Identify, StringComparer.Ordinal)];
    }

    public static object? GetValue(this IPropertyBase member, object owner) => member.GetGetter().GetClrValue(owner);

    /// <summary>Sets a member as an application would, so that a proxy is notified. Returns false for a shadow property.</summary>
    public static bool TrySetValue(this IPropertyBase member, object owner, object? value)
    {
        if (member.IsIndexerProperty())
            member.PropertyInfo!.SetValue(owner, value, [member.Name]);
        else if (member.PropertyInfo is { CanWrite: true } property)
            property.SetValue(owner, value);
        else if (member.FieldInfo is { } field)
            field.SetValue(owner, value);
        else
            return false;
        return true;
    }
}
