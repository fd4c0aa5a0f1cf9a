using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Update;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>
/// Prevents the deletions that EF Core derives from foreign keys after another transaction has moved or replaced a row. EF Core deletes a tracked dependent
/// together with its principal, and when another dependent displaces it from a required one-to-one relationship.
/// </summary>
internal static class MovedDependents
{
    /// <summary>Returns the deleted entries that EF Core might have deleted for a principal to which their row no longer belongs.</summary>
    public static async Task<List<EntityEntry>> FindDeletedAsync(IUpdateAdapter adapter, List<EntityEntry> deleted, CancellationToken cancellationToken)
    {
        var relationships = deleted
            .SelectMany(static entry => entry.Metadata.GetForeignKeys(), static (entry, key) => (Entry: entry, Key: key))
            .Where(relationship => CanCauseDeletion(adapter, relationship.Entry, relationship.Key))
            .ToList();
        if (relationships.Count == 0)
            return [];

        var rows = new StoredRows(deleted[0].Context);
        await rows.ReadAsync(relationships.Select(static relationship => relationship.Entry), cancellationToken).ConfigureAwait(false);
        var moved = relationships.Where(relationship => HasMoved(relationship.Entry, rows.Find(relationship.Entry), relationship.Key));
        return [.. moved.Select(static relationship => relationship.Entry).DistinctByEntry()];
    }

    /// <summary>
    /// Returns the entries that a query has displaced from a one-to-one relationship, by loading another row for the same principal. Such a row might still
    /// have its foreign key, because a unique index can exclude soft-deleted rows.
    /// </summary>
    public static List<EntityEntry> FindReplaced(IUpdateAdapter adapter, TrackingHistory history, IEnumerable<EntityEntry> unsaved)
    {
        return [.. unsaved.Where(entry => entry.State != EntityState.Added && GetUniqueForeignKeys(entry).Any(key => IsReplaced(entry, key)))];

        bool IsReplaced(EntityEntry entry, IForeignKey key)
        {
            if (FindOriginalPrincipal(adapter, entry, key) is not { } principal)
                return false;

            return adapter.GetDependents(principal, key)
                .Select(static other => other.ToEntityEntry())
                .Where(other => !ReferenceEquals(other.Entity, entry.Entity) && other.State != EntityState.Added && !history.WasNeverLoaded(other))
                .Any(other => RowKey.FromOriginal(other, key.Properties) == RowKey.FromOriginal(entry, key.Properties));
        }
    }

    /// <summary>Throws if reloading the entities would displace a dependent from a one-to-one relationship, and that dependent won't be reloaded.</summary>
    public static void ThrowIfDisplacedCannotBeReloaded(TrackingHistory history, List<ComparedEntity> roots)
    {
        var newForeignKeys = roots
            .SelectMany(static root => GetUniqueForeignKeys(root.Entry), static (root, key) => (Root: root, Key: key))
            .Where(static relationship => HasMoved(relationship.Root.Entry, relationship.Root.Row, relationship.Key))
            .ToLookup(static relationship => relationship.Key, static relationship => RowKey.From(relationship.Root.Row!, relationship.Key.Properties));
        if (newForeignKeys.Count == 0)
            return;

        var displaced = TrackedEntities.GetWithoutDetection(history.Context)
            .FindAll(entry => entry.State != EntityState.Deleted && !CanReload(entry) && GetUniqueForeignKeys(entry).Any(key => IsTaken(entry, key)));
        if (displaced.Count == 0)
            return;

        throw new StaleEntityException(
            $"{history.Context.GetType().Name} cannot reload an entity under the lock, because in a one-to-one relationship, it has replaced another entity "
            + $"that has unsaved changes or wasn't loaded before the lock: {TrackedEntities.Describe(displaced)}. Retry with a new context.",
            displaced);

        bool CanReload(EntityEntry entry) => entry.State == EntityState.Unchanged && history.Leases.IsStale(entry.Entity) && !history.WasNeverLoaded(entry);

        bool IsTaken(EntityEntry entry, IForeignKey key)
        {
            var current = RowKey.From(entry, key.Properties);
            return !current.HasNull && newForeignKeys[key].Contains(current);
        }
    }

    private static IEnumerable<IForeignKey> GetUniqueForeignKeys(EntityEntry entry) =>
        entry.Metadata.GetForeignKeys().Where(static key => key.IsUnique && !key.IsOwnership);

    private static bool CanCauseDeletion(IUpdateAdapter adapter, EntityEntry dependent, IForeignKey key)
    {
        // A row can't move if its foreign key is a part of its identity.
        if (key.Properties.All(static property => property.IsPrimaryKey()))
            return false;

        var principal = FindOriginalPrincipal(adapter, dependent, key);
        return principal is not null && (key.IsUnique || principal.EntityState == EntityState.Deleted);
    }

    private static IUpdateEntry? FindOriginalPrincipal(IUpdateAdapter adapter, EntityEntry dependent, IForeignKey key)
    {
        var original = RowKey.FromOriginal(dependent, key.Properties);
        return original.HasNull ? null : adapter.TryGetEntry(key.PrincipalKey, original.Values);
    }

    private static bool HasMoved(EntityEntry entry, StoredRow? row, IForeignKey key) =>
        row is not null && RowKey.From(row, key.Properties) != RowKey.FromOriginal(entry, key.Properties);
}
