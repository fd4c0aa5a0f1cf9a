using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>
/// Provides extension methods for deferred properties, which queries don't load (<c>IsAutoLoaded = false</c>). Such a property has a placeholder, which no
/// save writes, until the application assigns or reloads it.
/// </summary>
/// <remarks>The package also runs on EF Core 10, which loads every property and lacks the two public members that this class reads.</remarks>
internal static class DeferredProperties
{
    private static readonly Func<IReadOnlyProperty, bool>? GetIsAutoLoaded =
        typeof(IReadOnlyProperty).GetProperty("IsAutoLoaded")?.GetMethod!.CreateDelegate<Func<IReadOnlyProperty, bool>>();

    private static readonly Func<PropertyEntry, bool>? GetIsLoaded =
        typeof(PropertyEntry).GetProperty("IsLoaded")?.GetMethod!.CreateDelegate<Func<PropertyEntry, bool>>();

    public static bool IsDeferred(this IProperty property) => GetIsAutoLoaded?.Invoke(property) is false;

    /// <summary>Returns the deferred properties of an entity type and its complex types. EF Core doesn't allow them in JSON.</summary>
    public static IEnumerable<IProperty> GetDeferredProperties(this IEntityType type) => type.GetFlattenedProperties().Where(IsDeferred);

    public static bool HasPlaceholder(this PropertyEntry property) => GetIsLoaded?.Invoke(property) is false;
}
