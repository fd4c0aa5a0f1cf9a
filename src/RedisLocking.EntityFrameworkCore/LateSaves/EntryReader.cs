using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Update;

namespace RedisLocking.EntityFrameworkCore.LateSaves;

/// <summary>Reads the entries of a context that another thread might be using. It avoids <c>ChangeTracker</c>, whose change detection modifies them.</summary>
internal static class EntryReader
{
    public static IEnumerable<IUpdateEntry> GetEntries(DbContext context) => context.GetService<IUpdateAdapterFactory>().Create().Entries;

    public static object GetEntity(IUpdateEntry entry) => entry.ToEntityEntry().Entity;

    /// <summary>Returns the entities that have unsaved changes, or null if they're unknown. Entities that the context doesn't track yet are missed.</summary>
    public static HashSet<object>? FindUnsaved(DbContext context) => FindEntities(() => GetEntries(context).Where(HasChanges).Select(GetEntity));

    /// <inheritdoc cref="TryRead"/>
    public static HashSet<object>? FindEntities(Func<IEnumerable<object>> read) => TryRead(read)?.ToHashSet(ReferenceEqualityComparer.Instance);

    /// <summary>Returns the entries that have unsaved changes, or none if they're unknown.</summary>
    public static List<IUpdateEntry> FindChanged(DbContext context) => TryRead(() => GetEntries(context).Where(HasChanges)) ?? [];

    public static bool HasChanges(IUpdateEntry entry)
    {
        if (entry.EntityState != EntityState.Unchanged)
            return true;

        // This runs for each tracked entity, so it avoids the closure of a LINQ query.
        foreach (var property in entry.EntityType.GetFlattenedProperties())
        {
            if (DiffersFromSnapshot(entry, property))
                return true;
        }

        return false;
    }

    /// <summary>Returns whether the entity's properties contain all of its values. They don't include the elements of a complex collection.</summary>
    public static bool IsComparable(IUpdateEntry entry) => !entry.EntityType.GetFlattenedComplexProperties().Any(property => property.IsCollection);

    /// <summary>Returns whether change detection would mark the property as modified.</summary>
    public static bool DiffersFromSnapshot(IUpdateEntry entry, IProperty property)
    {
        var hasSnapshot = entry.EntityType.GetChangeTrackingStrategy() == ChangeTrackingStrategy.Snapshot;
        return hasSnapshot && !property.GetValueComparer().Equals(entry.GetCurrentValue(property), entry.GetOriginalValue(property));
    }

    /// <summary>Reads without failing the request. The result is empty if the context is disposed, and null if it's unreadable for another reason.</summary>
    public static List<T>? TryRead<T>(Func<IEnumerable<T>> read)
    {
        try
        {
            return [.. read()];
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // Another thread might be using the context, or the getter of an entity might have thrown.
            return failure is ObjectDisposedException ? [] : null;
        }
    }
}
