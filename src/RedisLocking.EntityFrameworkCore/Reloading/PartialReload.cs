using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Update;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>Reloads the stale entities that a query or <c>Find</c> leads to, and preserves all unsaved changes of the context.</summary>
/// <param name="history">The history of the context.</param>
/// <param name="search">The search that has found the entities.</param>
/// <param name="visible">The entities that the query has returned, which remain tracked even if a query filter hides them.</param>
/// <param name="detectsChanges">The application's <see cref="ChangeTracker.AutoDetectChangesEnabled"/>.</param>
[SuppressMessage("Usage", "EF1001", Justification = "The public API can only accept the changes of all entities.")]
internal sealed class PartialReload(TrackingHistory history, StaleEntitySearch search, HashSet<object> visible, bool detectsChanges)
    : EntityReload(history, new RowComparison(history, new SavedMembers()) { ComparesOriginals = true, Visible = visible })
{
    private IUpdateAdapter Adapter => field ??= Context.GetService<IUpdateAdapterFactory>().Create();

    /// <summary>Reloads the entities with their owned objects, and returns whether any of them differed from the database.</summary>
    /// <exception cref="StaleEntityException">The current rows can't be combined with the unsaved changes.</exception>
    public Task<bool> RunWithOwnedAsync(List<EntityEntry> roots, CancellationToken cancellationToken)
    {
        var loaded = roots.SelectMany(WithAllOwned).Where(static entry => entry.State is not (EntityState.Added or EntityState.Detached));
        return RunAsync([.. loaded], cancellationToken);
    }

    protected override bool IsExcluded(NavigationEntry navigation) => History.HasFilteredInclude(navigation.Metadata) || search.Excludes(navigation);

    protected override List<ComparedEntity> Apply(List<ComparedEntity> roots, List<EntityEntry> entries)
    {
        // Change detection affects what a save does, so it only runs if the database differs.
        var outdated = roots.FindAll(static root => root.IsDifferent);
        if (outdated.Count == 0)
            return [];

        DetectApplicationChanges();
        var changed = outdated.FindAll(HasChanges);
        List<ComparedEntity> unchanged = [.. outdated.Except(changed)];
        MovedDependents.ThrowIfDisplacedCannotBeReloaded(History, unchanged);

        var merge = new ChangedEntityMerge(History);
        foreach (var root in changed.Where(static root => root.Entry.State != EntityState.Deleted))
            merge.Apply(root);
        var stillStale = TrackedEntities.ToEntitySet(changed.SelectMany(root => WithAllOwned(root.Entry)));
        entries.RemoveAll(entry => stillStale.Contains(entry.Entity));

        Replace(unchanged);
        return unchanged;
    }

    private static bool NeedsDetection(ComparedEntity root) =>
        root.Differences.ChangedOwners.Count > 0 || root.Differences.Values.Exists(static value => value.Member is IComplexProperty);

    // Otherwise, the reload would accept the application's changes together with its own.
    private void DetectApplicationChanges()
    {
        if (!detectsChanges)
            return;

        // A row that is between two collections becomes an orphan. Adding it again restores the row, but wouldn't restore its dependents.
        var tracker = Context.ChangeTracker;
        var timing = tracker.CascadeDeleteTiming;
        tracker.CascadeDeleteTiming = CascadeTiming.Never;
        try
        {
            tracker.DetectChanges();
        }
        finally
        {
            tracker.CascadeDeleteTiming = timing;
        }
    }

    private bool HasChanges(ComparedEntity root) =>
        WithAllOwned(root.Entry).Any(static entry => entry.State != EntityState.Unchanged || entry.HasChangedValues())
        || root.Differences.Values.Exists(value => History.Values.IsChangedInPlace(value.Entry, value.Member));

    // Accepts only the changes that the reload causes.
    private void Replace(List<ComparedEntity> roots)
    {
        using var cascadePause = new CascadePause(Context.ChangeTracker);
        var affected = ReplaceValues(roots);
        DetectReplacedObjects(roots.FindAll(root => root.Entry.State != EntityState.Detached && NeedsDetection(root)));

        affected.AddRange(roots.SelectMany(static root => root.Entry.WithTrackedOwned()));
        foreach (var entry in affected.Where(static entry => entry.State is EntityState.Modified or EntityState.Unchanged))
        {
            if (entry.State == EntityState.Modified)
                entry.GetInfrastructure().AcceptChanges();

            // If a related entity was displaced from a one-to-one relationship, only a reload can determine its foreign key.
            if (!search.IsOnlyReferenced(entry))
                History.Refresh.ContinueWith(entry);
        }
    }

    // Returns the entries that were unchanged before. A new foreign key can also change a related entity.
    private List<EntityEntry> ReplaceValues(List<ComparedEntity> roots)
    {
        foreach (var (entry, member, stored) in roots.SelectMany(static root => root.Differences.Values))
            History.ReplacedVersions.OnReplacing(entry, member, stored);

        List<EntityEntry> affected = [];
        Context.ChangeTracker.StateChanged += OnStateChanged;
        try
        {
            foreach (var root in roots)
            {
                foreach (var (entry, member, stored) in root.Differences.Values)
                    entry.Member(member).CurrentValue = stored;
                root.DetachMissing();
            }
        }
        finally
        {
            Context.ChangeTracker.StateChanged -= OnStateChanged;
        }

        return affected;

        void OnStateChanged(object? sender, EntityStateChangedEventArgs args)
        {
            if (args.OldState == EntityState.Unchanged)
                affected.Add(args.Entry);
        }
    }

    // EF Core updates the original values inside a replaced object only after it has detected them as changes.
    private void DetectReplacedObjects(List<ComparedEntity> roots)
    {
        if (roots.Count == 0)
            return;

        // Detection in one entry also examines the collections of its principals, so its cost is quadratic for the lines of an order.
        if (detectsChanges)
        {
            Context.ChangeTracker.DetectChanges();
            return;
        }

        foreach (var entry in roots.SelectMany(static root => root.Entry.WithTrackedOwned()).ToList())
            entry.DetectChanges();
    }

    // A removed owned object is no longer in its navigation, so the owned objects are also found by their foreign keys. A replaced one shares
    // its key with its successor.
    private IEnumerable<EntityEntry> WithAllOwned(EntityEntry root) =>
        root.WithTrackedOwned().Concat(GetOwnedByKey(root.GetInfrastructure())).DistinctByEntry();

    private IEnumerable<EntityEntry> GetOwnedByKey(IUpdateEntry owner) => owner.EntityType.GetReferencingForeignKeys()
        .Where(static key => key.IsOwnership)
        .SelectMany(ownership => Adapter.GetDependents(owner, ownership))
        .SelectMany(static owned => owned.SharedIdentityEntry is { } replaced ? new[] { owned, replaced } : [owned])
        .SelectMany(owned => GetOwnedByKey(owned).Prepend(owned.ToEntityEntry()));
}
