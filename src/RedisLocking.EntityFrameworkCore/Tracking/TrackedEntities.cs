using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>
/// Brings what a context tracks up to date. A query returns a tracked entity as it is, however old. Clearing the tracker would cure that,
/// but changes to the objects that the application still holds would then be ignored. So the objects stay, and get the current values.
/// </summary>
internal static class TrackedEntities
{
    /// <summary>The entries that a save would write. If the application has turned off the detection of changes, none are detected here.</summary>
    public static List<EntityEntry> Unsaved(DbContext context) => [.. context.ChangeTracker.Entries().Where(IsUnsaved)];

    // A failed Attach leaves a detached entry behind.
    public static bool IsUnsaved(EntityEntry entry) => entry.State is EntityState.Added or EntityState.Modified or EntityState.Deleted;

    /// <summary>Names the changes for a message. It has no values, because they may be personal.</summary>
    public static string Describe(IEnumerable<EntityEntry> unsaved) =>
        string.Join(", ", unsaved.Select(entry => $"{entry.Metadata.ShortName()} is {entry.State}").Distinct(StringComparer.Ordinal));

    public static HashSet<object> Objects(IEnumerable<EntityEntry> entries) => new(entries.Select(entry => entry.Entity), ReferenceEqualityComparer.Instance);

    /// <summary>
    /// Reads every tracked entity again, with what it owns and the navigations that were loaded. Unsaved changes are lost, and added or
    /// removed entities are detached.
    /// </summary>
    /// <param name="history">The history of the context.</param>
    /// <param name="only">The entities that stay tracked. Null keeps all.</param>
    /// <param name="cancellationToken">Cancels the queries.</param>
    public static Task ReloadAsync(TrackingHistory history, HashSet<object>? only, CancellationToken cancellationToken) =>
        ReloadAsync(history, only, guard: null, cancellationToken);

    /// <summary>Reloads for a guard, after the changes that EF sees are saved or refused. The changes that EF does not see are kept.</summary>
    /// <param name="history">The history of the context.</param>
    /// <param name="saved">What the transaction has saved.</param>
    /// <param name="isFirstGuard">Whether no lock has passed in the transaction before.</param>
    /// <param name="cancellationToken">Cancels the queries.</param>
    /// <exception cref="InvalidOperationException">The database has changed where such a change is.</exception>
    public static Task RefreshAsync(TrackingHistory history, SavedMembers saved, bool isFirstGuard, CancellationToken cancellationToken) =>
        ReloadAsync(history, only: null, new(saved, isFirstGuard, history.Context.ChangeTracker.AutoDetectChangesEnabled), cancellationToken);

    /// <summary>The loaded entities without changes that a reload would change or detach. It changes none of them.</summary>
    public static async Task<List<EntityEntry>> FindOutdatedAsync(TrackingHistory history, CancellationToken cancellationToken)
    {
        using var pause = new DetectionPause(history.Context.ChangeTracker);
        var reload = new EntityReload(history, new(new SavedMembers(), IsFirst: true, DetectsChanges: true));
        return await reload.FindOutdatedAsync(history.Context.ChangeTracker.Entries(), cancellationToken).ConfigureAwait(false);
    }

    private static async Task ReloadAsync(TrackingHistory history, HashSet<object>? only, EntityReload.Guard? guard, CancellationToken cancellationToken)
    {
        var tracker = history.Context.ChangeTracker;
        var timings = (tracker.CascadeDeleteTiming, tracker.DeleteOrphansTiming);
        using var pause = new DetectionPause(tracker);
        if (guard is not { DetectsChanges: false })
            tracker.DetectChanges();
        tracker.CascadeChanges();

        // Only the database decides which dependents are gone.
        (tracker.CascadeDeleteTiming, tracker.DeleteOrphansTiming) = (CascadeTiming.Never, CascadeTiming.Never);
        try
        {
            List<EntityEntry> entries = [.. tracker.Entries()];
            foreach (var entry in entries.Where(entry => entry.State is EntityState.Added or EntityState.Deleted || only?.Contains(entry.Entity) == false))
                EntityReload.Forget(entry);

            entries.RemoveAll(entry => entry.State == EntityState.Detached);
            if (entries.Count > 0)
                await new EntityReload(history, guard).RunAsync(entries, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            (tracker.CascadeDeleteTiming, tracker.DeleteOrphansTiming) = timings;
        }
    }
}
