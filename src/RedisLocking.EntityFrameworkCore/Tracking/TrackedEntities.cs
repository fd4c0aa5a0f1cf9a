using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>
/// Brings what a context tracks up to date. A query returns a tracked entity as it is, however old. Clearing the tracker would cure that,
/// but changes to the objects that the application still holds would then be ignored. So the objects stay, and get the current values.
/// </summary>
internal static class TrackedEntities
{
    public static List<EntityEntry> Unsaved(DbContext context) => [.. Entries(context).Where(entry => entry.State != EntityState.Unchanged)];

    /// <summary>Names the changes for a message. It has no values, because they may be personal.</summary>
    public static string Describe(IEnumerable<EntityEntry> unsaved) =>
        string.Join(", ", unsaved.Select(entry => $"{entry.Metadata.ShortName()} is {entry.State}").Distinct(StringComparer.Ordinal));

    public static HashSet<object> Objects(IEnumerable<EntityEntry> entries) => new(entries.Select(entry => entry.Entity), ReferenceEqualityComparer.Instance);

    /// <summary>Reads every tracked entity again, with what it owns and the navigations that were loaded. Unsaved changes are lost, and added or removed entities are detached.</summary>
    /// <param name="context">The context.</param>
    /// <param name="only">The entities that stay tracked. Null keeps all.</param>
    /// <param name="cancellationToken">Cancels the queries.</param>
    public static async Task ReloadAsync(DbContext context, HashSet<object>? only, CancellationToken cancellationToken)
    {
        var tracker = context.ChangeTracker;
        var timings = (tracker.CascadeDeleteTiming, tracker.DeleteOrphansTiming);
        tracker.CascadeChanges();

        // Only the database decides which dependents are gone.
        (tracker.CascadeDeleteTiming, tracker.DeleteOrphansTiming) = (CascadeTiming.Never, CascadeTiming.Never);
        try
        {
            var entries = Entries(context);
            foreach (var entry in entries.Where(entry => entry.State is EntityState.Added or EntityState.Deleted || only?.Contains(entry.Entity) == false))
                EntityReload.Forget(entry);

            await ReloadAsync(context, [.. entries.Where(entry => entry.State != EntityState.Detached)], cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            (tracker.CascadeDeleteTiming, tracker.DeleteOrphansTiming) = timings;
        }
    }

    private static async Task ReloadAsync(DbContext context, List<EntityEntry> entries, CancellationToken cancellationToken)
    {
        // A changed foreign key resets IsLoaded, so the list is made first.
        var loaded = entries.SelectMany(entry => entry.Navigations).Where(navigation => navigation.IsLoaded && !IsOwnership(navigation.Metadata)).ToList();
        List<(EntityEntry Entry, object? Stored)> roots = [];
        foreach (var entry in entries.Where(entry => !entry.Metadata.IsOwned()))
            roots.Add((entry, await EntityReload.RunAsync(entry, cancellationToken).ConfigureAwait(false)));

        context.ChangeTracker.DetectChanges();
        context.ChangeTracker.AcceptAllChanges();

        // Tracking queries add the rows that are new.
        foreach (var (entry, stored) in roots.Where(root => root.Entry.State != EntityState.Detached && root.Entry.Ownerships().Any()))
        {
            await RowQuery.Of(entry).TrackAsync(cancellationToken).ConfigureAwait(false);
            JsonArrays.Restore(entry, stored!);
        }

        foreach (var navigation in loaded.Where(navigation => navigation.EntityEntry.State != EntityState.Detached && navigation is not ReferenceEntry { CurrentValue: not null }))
        {
            navigation.IsLoaded = false;
            await navigation.LoadAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private static bool IsOwnership(INavigationBase navigation) => navigation is INavigation { ForeignKey.IsOwnership: true };

    private static List<EntityEntry> Entries(DbContext context)
    {
        if (!context.ChangeTracker.AutoDetectChangesEnabled)
            context.ChangeTracker.DetectChanges();
        return [.. context.ChangeTracker.Entries()];
    }
}
