using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>Reloads all entities of a context, which must have no detected changes to preserve. Cascading must be turned off.</summary>
/// <param name="history">The history of the context.</param>
/// <param name="guard">
/// The state of the guard that requests the reload, which preserves the changes that EF Core hasn't detected. If it's null, those changes are discarded.
/// </param>
internal sealed class FullReload(TrackingHistory history, FullReload.GuardState? guard)
    : EntityReload(history, new RowComparison(history, guard?.Saved) { ComparesOriginals = guard is { DetectsChanges: false } })
{
    /// <summary>Gets whether the application has turned off change detection, so that any entity might have changes to preserve.</summary>
    private bool MayHaveUndetectedChanges => guard is { DetectsChanges: false };

    protected override List<ComparedEntity> Apply(List<ComparedEntity> roots, List<EntityEntry> entries)
    {
        if (guard is not null)
            ThrowIfChangesAreLost(roots);

        foreach (var root in roots)
        {
            foreach (var (entry, member, stored) in root.Differences.Values)
                ReplaceValue(entry, member, stored);
            root.DetachMissing();
        }

        if (MayHaveUndetectedChanges)
            DetectChangesInReloadedEntries(roots);
        else
            Context.ChangeTracker.DetectChanges();
        Context.ChangeTracker.AcceptAllChanges();
        return roots;
    }

    // An unchanged scalar property that isn't a foreign key can be replaced without running change detection on the rest of its entity.
    private static bool CanReplaceIndependently(EntityEntry entry, IPropertyBase member) =>
        member is IProperty property
        && !property.IsForeignKey()
        && entry.Metadata.GetChangeTrackingStrategy() == ChangeTrackingStrategy.Snapshot
        && property.GetValueComparer().Equals(entry.Property(property).OriginalValue, entry.Property(property).CurrentValue);

    // Only the reloaded entries are examined, so that undetected changes in other entries remain undetected.
    private static void DetectChangesInReloadedEntries(List<ComparedEntity> roots)
    {
        foreach (var (root, _, differences, isHidden) in roots)
        {
            var entries = differences.Values
                .Where(value => !CanReplaceIndependently(value.Entry, value.Member))
                .Select(value => value.Entry)
                .Concat(differences.Deleted)
                .Concat(differences.ChangedOwners)
                .Concat(isHidden ? [root] : []);
            foreach (var entry in entries.Where(entry => entry.State != EntityState.Detached))
                entry.DetectChanges();
        }
    }

    // An undetected change is preserved unless the database value has also changed. In that case, one of the two changes would be lost.
    private void ThrowIfChangesAreLost(List<ComparedEntity> roots)
    {
        var lost = roots
            .SelectMany(root => root.Differences.Values)
            .Where(value => History.Values.IsChangedInPlace(value.Entry, value.Member))
            .Select(value => $"{value.Entry.Metadata.ShortName()}.{value.Member.Name}")
            .Distinct(StringComparer.Ordinal)
            .ToList();
        if (MayHaveUndetectedChanges)
        {
            DetectChangesInReloadedEntries(roots);
            var unsaved = TrackedEntities.GetUnsaved(Context);
            if (unsaved.Count > 0)
                lost.Add(TrackedEntities.Describe(unsaved));
        }

        if (lost.Count > 0)
        {
            throw new InvalidOperationException(
                $"{Context.GetType().Name} has changes from before the guard that EF has not detected: {string.Join(", ", lost)}. "
                + "The database values have also changed, so reloading the entities would discard these changes. "
                + "Make the changes after the guard (GuardAsync or [Fenced]), or mark them as modified and save them before it.");
        }
    }

    private void ReplaceValue(EntityEntry entry, IPropertyBase member, object? stored)
    {
        var canAcceptIndependently = MayHaveUndetectedChanges && CanReplaceIndependently(entry, member);
        entry.Member(member).CurrentValue = stored;
        if (canAcceptIndependently)
            entry.Property((IProperty)member).AcceptCurrentValue();
        if (guard is null)
            return;

        // The application supplied the values of an attached entity, and might still intend to save the one that was replaced.
        var wasSetByApplication = History.IsAttached(entry) && !member.IsShadowProperty() && !Comparison.IsSaved(entry, member);
        if (wasSetByApplication)
            History.Lost.OnReplaced(entry, member, guard.IsFirst);
    }

    /// <summary>Provides the state of the guard that requests a reload.</summary>
    /// <param name="Saved">The members that the transaction has saved.</param>
    /// <param name="IsFirst">Whether this is the first guard of the transaction.</param>
    /// <param name="DetectsChanges">The application's <see cref="ChangeTracker.AutoDetectChangesEnabled"/>.</param>
    public sealed record GuardState(SavedMembers Saved, bool IsFirst, bool DetectsChanges);
}
