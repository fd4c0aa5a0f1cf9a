using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>Compares tracked entities and their owned objects with the database, without modifying them. Automatic change detection must be off.</summary>
/// <param name="history">The history of the context.</param>
/// <param name="saved">The members that the transaction has saved, or null if unsaved changes are discarded, so that each of them is a difference.</param>
internal sealed class RowComparison(TrackingHistory history, SavedMembers? saved)
{
    /// <summary>Gets whether the entities might have unsaved changes, so that their original values are compared.</summary>
    public bool ComparesOriginals { get; init; }

    /// <summary>Gets the entities that a query has just returned. They aren't reported as hidden, because that query might have ignored the filters.</summary>
    public HashSet<object> Visible { get; init; } = [];

    public StoredRows Rows { get; } = new(history.Context) { DiscardsChanges = saved is null };

    /// <summary>Gets whether the changes that EF Core hasn't detected are preserved.</summary>
    public bool KeepsChanges => saved is not null;

    /// <summary>Compares the entries, which must include the owned objects, and returns the result for each entity that isn't owned.</summary>
    public async Task<List<ComparedEntity>> CompareAsync(List<EntityEntry> entries, CancellationToken cancellationToken)
    {
        var roots = entries.FindAll(entry => !entry.Metadata.IsOwned());
        await Rows.ReadWithFiltersAsync(roots, cancellationToken).ConfigureAwait(false);
        await Rows.ReadAsync(entries.Where(entry => RowDifferences.HasSeparateRow(entry.Metadata)), cancellationToken).ConfigureAwait(false);

        var loadedOwned = ComparesOriginals ? RowDifferences.GroupByOwner(entries) : null;
        var loadedValues = KeepsChanges ? history.Values : null;
        return roots.ConvertAll(entry =>
        {
            var row = Rows.Find(entry);
            var differences = new RowDifferences(Rows, loadedValues, loadedOwned);
            differences.Collect(entry, row);

            // The database might have rounded or reordered a value that this transaction saved. That difference must not discard a later change to the value.
            differences.Values.RemoveAll(value => IsSaved(value.Entry, value.Member) && history.Values.IsChangedInPlace(value.Entry, value.Member));
            var isHidden = !Visible.Contains(entry.Entity) && IsNewlyHidden(entry, differences);
            return new ComparedEntity(entry, row, differences, isHidden);
        });
    }

    /// <summary>Returns the loaded, unchanged entities that a reload would update or detach.</summary>
    public async Task<List<EntityEntry>> FindOutdatedAsync(IEnumerable<EntityEntry> entries, CancellationToken cancellationToken)
    {
        List<EntityEntry> loaded = [];
        foreach (var root in entries.Where(entry => !entry.Metadata.IsOwned() && !history.IsAttached(entry)).ToList())
        {
            var isUnchanged = root.WithOwned().All(entry => entry.State == EntityState.Unchanged);
            if (!isUnchanged)
                continue;

            var canReload = await history.Sources.ExistsAsync(root.Metadata, cancellationToken).ConfigureAwait(false);
            if (canReload)
                loaded.AddRange(root.WithOwned());
        }

        var roots = await CompareAsync(loaded, cancellationToken).ConfigureAwait(false);
        return [.. roots.Where(IsOutdated).Select(root => root.Entry)];
    }

    public bool IsSaved(EntityEntry entry, IPropertyBase member) => saved?.Contains(entry, member) == true;

    private bool IsOutdated(ComparedEntity root) => root.IsHidden || root.Differences.Deleted.Count > 0 || root.Differences.Values.Exists(IsExternalChange);

    // Detects a row that a query filter now hides. Its entity must be detached, or Find would return an entity that has since been soft-deleted.
    // A row that fails the filters is newly hidden in two cases:
    // - It's known to have passed the filters before, and this context has changed nothing that they depend on.
    // - Another transaction has changed one of its values.
    // In any other case, the application might have loaded it with IgnoreQueryFilters or hidden it deliberately, so it remains tracked. A reload that
    // discards changes never treats an entity as newly hidden if it's known to have been hidden before.
    private bool IsNewlyHidden(EntityEntry entry, RowDifferences differences)
    {
        if (!Rows.TryGetFilterResult(entry, out var passesFilters) || passesFilters)
            return false;
        if (!KeepsChanges && history.Filters.WasHidden(entry))
            return false;

        return history.Filters.ShouldStillPass(entry) || differences.Values.Exists(IsExternalChange);
    }

    // Determines whether another transaction has caused the difference. That can't be concluded if this transaction has saved the value, or if the value
    // can't be compared reliably because two reads of the same row always differ.
    private bool IsExternalChange(ValueDifference difference)
    {
        if (IsSaved(difference.Entry, difference.Member))
            return false;

        var storedScalars = difference.Member.GetScalars(difference.Stored);
        return storedScalars.All(scalar => ValueSnapshot.IsComparable(scalar.Property, scalar.Value));
    }
}
