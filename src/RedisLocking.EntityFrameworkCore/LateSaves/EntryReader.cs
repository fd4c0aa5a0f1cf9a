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

    /// <summary>Returns the entities that have unsaved changes. Entities that the context doesn't track yet are missed.</summary>
    public static HashSet<object> FindUnsaved(DbContext context) => FindEntities(() => GetEntries(context).Where(HasChanges));

    public static HashSet<object> FindEntities(Func<IEnumerable<IUpdateEntry>> getEntries) =>
        new(ReadOrEmpty(() => getEntries().Select(GetEntity)), ReferenceEqualityComparer.Instance);

    public static bool HasChanges(IUpdateEntry entry) =>
        entry.EntityState != EntityState.Unchanged || entry.EntityType.GetFlattenedProperties().Any(property => DiffersFromSnapshot(entry, property));

    /// <summary>Returns whether the entity's properties contain all of its values. They don't include the elements of a complex collection.</summary>
    public static bool IsComparable(IUpdateEntry entry) => !entry.EntityType.GetFlattenedComplexProperties().Any(property => property.IsCollection);

    /// <summary>Returns whether change detection would mark the property as modified.</summary>
    public static bool DiffersFromSnapshot(IUpdateEntry entry, IProperty property)
    {
        var hasSnapshot = entry.EntityType.GetChangeTrackingStrategy() == ChangeTrackingStrategy.Snapshot;
        return hasSnapshot && !property.GetValueComparer().Equals(entry.GetCurrentValue(property), entry.GetOriginalValue(property));
    }

    public static List<T> ReadOrEmpty<T>(Func<IEnumerable<T>> read)
    {
        try
        {
            return [.. read()];
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return []; // The context is disposed or in use on another thread, which must not fail the request.
        }
    }
}
