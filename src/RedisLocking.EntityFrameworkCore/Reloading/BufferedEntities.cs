using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>
/// Ensures that the entities of a buffered row are tracked when the application receives it. EF Core tracks a streamed row only when it's enumerated, so a
/// loop can call <see cref="ChangeTracker.Clear"/> without affecting later rows. Buffered rows were tracked earlier, and must be tracked again after that call.
/// </summary>
[SuppressMessage("Usage", "EF1001", Justification = "DbContext.Entry throws for an untracked object whose class has multiple entity types.")]
internal sealed class BufferedEntities : IDisposable
{
    private readonly TrackingHistory _history;
    private readonly ChangeTracker _tracker;

    // The most recent entry of each entity. It retains the shadow and original values after the change tracker is cleared.
    private readonly Dictionary<object, EntityEntry> _entries = new(ReferenceEqualityComparer.Instance);

    public BufferedEntities(TrackingHistory history, IEnumerable<EntityEntry> returned)
    {
        _history = history;
        _tracker = history.Context.ChangeTracker;
        var roots = returned.Where(static entry => entry.State != EntityState.Detached && !entry.Metadata.IsOwned()).DistinctByEntry();
        foreach (var entry in roots.SelectMany(EntityMemberExtensions.WithTrackedOwned))
            _entries[entry.Entity] = entry;
        _tracker.Tracked += OnTracked;
    }

    /// <summary>Tracks the entities of a row that are no longer tracked, and returns the result that the application receives.</summary>
    /// <exception cref="InvalidOperationException">The row would differ from the one that a streamed query returns.</exception>
    public T EnsureTracked<T>(ResultRow<T> row)
    {
        var untracked = row.Entries.FindAll(entry => !entry.Metadata.IsOwned() && _entries.ContainsKey(entry.Entity) && !IsTracked(entry));
        if (untracked.Count == 0)
            return row.Value;

        var value = row.Value;
        List<EntityEntry> toTrack = [];
        foreach (var entry in untracked)
        {
            // If the loop has loaded the same row again, a streamed query would return that instance.
            var other = FindByKey(_entries[entry.Entity]);
            if (other is null)
                toTrack.AddRange(GetUnchangedWithOwned(entry.Entity, entry.Metadata));
            else if (row.IsProjection)
                throw CreateException(entry.Metadata, "the loop has since loaded another instance with the same key");
            else if (row.IsValue(entry))
                value = (T)other;
        }

        Track(toTrack);
        return value;
    }

    public void Dispose() => _tracker.Tracked -= OnTracked;

    private static bool IsTracked(EntityEntry entry) => entry.FindTracked(entry.Entity, entry.Metadata) is not null;

    private static object? FindByKey(EntityEntry entry) =>
        entry.GetInfrastructure().StateManager.TryGetEntry(entry.Metadata.FindPrimaryKey()!, RowKey.From(entry).Values)?.Entity;

    private static IEnumerable<NavigationEntry> GetNavigations(EntityEntry entry) =>
        entry.Navigations.Where(static navigation => !navigation.Metadata.IsShadowProperty());

    private static List<object> GetTargets(NavigationEntry navigation) => navigation.Metadata.GetObjects(navigation.EntityEntry.Entity);

    private static EntityEntry CreateDetachedCopy(EntityEntry previous)
    {
        var entry = previous.GetInfrastructure().StateManager.GetOrCreateEntry(previous.Entity, previous.Metadata).ToEntityEntry();
        foreach (var shadow in previous.Properties.Where(static property => property.Metadata.IsShadowProperty()))
            entry.Property(shadow.Metadata).CurrentValue = shadow.CurrentValue;
        return entry;
    }

    private static void Clear(NavigationEntry navigation)
    {
        if (navigation is ReferenceEntry)
        {
            navigation.CurrentValue = null;
            return;
        }

        var accessor = navigation.Metadata.GetCollectionAccessor()!;
        foreach (var target in GetTargets(navigation))
            accessor.Remove(navigation.EntityEntry.Entity, target);
    }

    private void OnTracked(object? sender, EntityTrackedEventArgs args)
    {
        if (args.Entry.Metadata.IsOwned() || _entries.ContainsKey(args.Entry.Entity))
            _entries[args.Entry.Entity] = args.Entry;
    }

    // Tracking an entity whose changes were discarded would turn them into its original values.
    private List<EntityEntry> GetUnchangedWithOwned(object entity, IEntityType type)
    {
        if (!_entries.TryGetValue(entity, out var entry) || TrackedEntities.IsUnsaved(entry) || entry.HasChangedValues())
            throw CreateException(type, "it has changes that were not saved");

        List<EntityEntry> entries = [entry];
        foreach (var navigation in entry.GetOwnedNavigations())
            entries.AddRange(navigation.GetObjects(entity).SelectMany(owned => GetUnchangedWithOwned(owned, navigation.TargetEntityType)));
        return entries;
    }

    private void Track(List<EntityEntry> previousEntries)
    {
        using var pause = new DetectionPause(_tracker);
        var loadedCounts = previousEntries
            .SelectMany(GetNavigations)
            .Select(static navigation => navigation.IsLoaded ? GetTargets(navigation).Count : (int?)null)
            .ToList();
        var entries = previousEntries.ConvertAll(CreateDetachedCopy);

        // The navigations can refer to untracked entities, whose changes a save would ignore. EF Core fills them again from the foreign keys.
        var navigations = entries.SelectMany(GetNavigations).ToList();
        foreach (var navigation in navigations.Where(static navigation => !navigation.Metadata.IsOwnership()))
            Clear(navigation);
        foreach (var entry in entries)
        {
            entry.State = EntityState.Unchanged;
            _history.OnReloaded(entry, keepsChanges: false);
        }

        foreach (var (navigation, loadedCount) in navigations.Zip(loadedCounts))
        {
            var count = GetTargets(navigation).Count;
            navigation.IsLoaded = count >= loadedCount || (navigation is ReferenceEntry && count > 0);
        }
    }

    private InvalidOperationException CreateException(IEntityType type, string reason) => new(
        $"{_history.Context.GetType().Name} cannot track {type.ShortName()} again after it was cleared or detached in a loop over a query, because {reason}. "
        + "The query has already read its rows, to reload the entities from before the lock. Call ChangeTracker.Clear() before the query.");
}
