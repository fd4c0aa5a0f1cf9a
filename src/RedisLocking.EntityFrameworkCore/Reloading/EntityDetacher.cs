using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.ChangeTracking.Internal;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Update;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>Detaches an entity whose row is deleted or hidden, without causing a write to a related row. Cascading must be turned off.</summary>
[SuppressMessage("Usage", "EF1001", Justification = "The public API can't clear a navigation without also clearing its foreign key.")]
internal static class EntityDetacher
{
    /// <summary>Gets a value indicating whether EF Core has the internal method with which a navigation is cleared.</summary>
    public static bool IsSupported => typeof(InternalEntityEntry).GetMethod(nameof(InternalEntityEntry.SetRelationshipSnapshotValue)) is not null;

    /// <summary>Detaches an entity and its owned objects, and removes it from the navigations of the other entities.</summary>
    public static void Detach(EntityEntry entry)
    {
        if (entry.State == EntityState.Detached)
            return;

        // Detach the owned objects first, so that they remain on the entity, which the application might still read.
        foreach (var owned in entry.WithOwned().SkipLast(1).ToList())
            owned.State = EntityState.Detached;

        var adapter = entry.Context.GetService<IUpdateAdapterFactory>().Create();
        var dependents = FindDependents(adapter, entry);
        if (dependents.Count > 0 && entry.State is EntityState.Unchanged or EntityState.Modified)
        {
            DetachPrincipal(adapter, entry, dependents);
            return;
        }

        // EF Core updates the navigations only if the entity passes through this state.
        if (entry.State != EntityState.Added)
            entry.State = EntityState.Deleted;
        entry.State = EntityState.Detached;
    }

    private static List<(IForeignKey ForeignKey, EntityEntry Entry)> FindDependents(IUpdateAdapter adapter, EntityEntry principal) =>
    [
        .. principal.Metadata.GetReferencingForeignKeys()
            .Where(static key => !key.IsOwnership)
            .SelectMany(key => adapter.GetDependents(principal.GetInfrastructure(), key), (key, dependent) => (key, dependent.ToEntityEntry())),
    ];

    // If the entity passed through the Deleted state, the next save would delete its dependents or clear their foreign keys. Instead, they're left as a new
    // query would return them: with their foreign keys, but without the principal.
    private static void DetachPrincipal(IUpdateAdapter adapter, EntityEntry entry, List<(IForeignKey ForeignKey, EntityEntry Entry)> dependents)
    {
        foreach (var (foreignKey, dependent) in dependents)
        {
            var isJoinEntity = foreignKey.GetReferencingSkipNavigations().Any();
            if (isJoinEntity && dependent.State == EntityState.Unchanged)
                Detach(dependent);
            else if (foreignKey.DependentToPrincipal is { } navigation)
                ClearNavigation(dependent.GetInfrastructure(), navigation, entry.Entity);
        }

        var principals = entry.Metadata.GetForeignKeys()
            .Select(key => (Navigation: key.PrincipalToDependent, Entry: adapter.FindPrincipal(entry.GetInfrastructure(), key)?.ToEntityEntry()))
            .ToList();
        entry.State = EntityState.Detached;
        foreach (var (navigation, principal) in principals)
        {
            if (navigation is null || principal is null || navigation.IsShadowProperty())
                continue;

            if (navigation.IsCollection)
                navigation.GetCollectionAccessor()!.Remove(principal.Entity, entry.Entity);
            else
                ClearNavigation(principal.GetInfrastructure(), navigation, entry.Entity);
        }
    }

    private static void ClearNavigation(InternalEntityEntry owner, INavigation navigation, object target)
    {
        if (!ReferenceEquals(owner[navigation], target))
            return;

        // Change detection compares the navigation with this snapshot, and therefore finds no change.
        owner.SetRelationshipSnapshotValue(navigation, null);
        owner[navigation] = null;
    }
}
