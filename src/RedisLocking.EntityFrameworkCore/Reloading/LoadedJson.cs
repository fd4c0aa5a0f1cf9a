using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>
/// Provides the owned objects of JSON columns as the context loaded them. Navigations contain only the current objects, so the loaded ones are found by key.
/// The key consists of the owner's key and, for an array element, its position.
/// </summary>
internal sealed class LoadedJson(DbContext context, SavedMembers saved, LoadedValues values)
{
    private readonly ILookup<IEntityType, EntityEntry> _loaded =
        context.ChangeTracker.Entries().Where(entry => entry.State != EntityState.Added).ToLookup(entry => entry.Metadata.GetRootType());

    /// <summary>Returns the entity and the navigation whose JSON column contains the object, or null if the entity is new.</summary>
    public (EntityEntry Owner, INavigation Column)? FindColumn(EntityEntry owned)
    {
        var ownership = owned.Metadata.FindOwnership()!;
        while (ownership.PrincipalEntityType.IsMappedToJson())
            ownership = ownership.PrincipalEntityType.FindOwnership()!;

        var key = owned.Metadata.FindPrimaryKey()!.Properties;
        var owner = _loaded[ownership.PrincipalEntityType.GetRootType()].FirstOrDefault(entry => entry.HasKey(ownership.PrincipalKey, owned, key));
        return owner is null ? null : (owner, ownership.PrincipalToDependent!);
    }

    /// <summary>Returns whether an untracked copy of the owner has the same values that the context loaded.</summary>
    public bool IsAsLoaded(EntityEntry owner, INavigation navigation, object storedOwner)
    {
        var ownership = navigation.ForeignKey;
        var loaded = _loaded[navigation.TargetEntityType]
            .Where(owned => owner.HasKey(ownership.PrincipalKey, owned, ownership.Properties))
            .OrderBy(owned => navigation.IsCollection ? JsonArrays.GetIndex(owned) : 0)
            .ToList();
        var stored = navigation.GetObjects(storedOwner);
        return loaded.Count == stored.Count && loaded.Zip(stored).All(pair => IsAsLoaded(pair.First, pair.Second));
    }

    private bool IsAsLoaded(EntityEntry owned, object stored)
    {
        var hasLoadedValues = owned.Properties
            .Where(property => !property.Metadata.IsShadowProperty() && !saved.Contains(owned, property.Metadata))
            .All(property => values.WasLoadedAs(property, property.Metadata.GetMemberValue(stored)));
        return hasLoadedValues && owned.GetOwnedNavigations().All(inner => IsAsLoaded(owned, inner, stored));
    }
}
