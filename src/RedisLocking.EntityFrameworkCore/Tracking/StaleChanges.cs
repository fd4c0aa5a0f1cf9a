using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>
/// Finds unsaved changes that would overwrite what another transaction has committed since the entity was loaded. Only changed values count,
/// not all that <c>Update</c> marks as modified, because a converted value without a comparer differs from every copy that is read again.
/// </summary>
/// <param name="context">The context.</param>
/// <param name="unsaved">Its entries with changes.</param>
/// <param name="saved">What the transaction has saved, which is not compared.</param>
/// <param name="attached">The entities that were attached, and not loaded.</param>
internal sealed class StaleChanges(DbContext context, List<EntityEntry> unsaved, SavedMembers saved, HashSet<object> attached)
{
    private readonly Lazy<LoadedJson> _json = new(() => new LoadedJson(context, saved));
    private readonly HashSet<(EntityEntry Owner, INavigation Column)> _checkedJson = [];

    public async Task<List<EntityEntry>> FindAsync(CancellationToken cancellationToken)
    {
        var addedOrRemoved = TrackedEntities.Objects(unsaved.Where(entry => entry.State != EntityState.Modified && !entry.Metadata.IsOwned()).SelectMany(WithOwned));
        var stale = new List<EntityEntry>();
        foreach (var entry in unsaved.Where(entry => !addedOrRemoved.Contains(entry.Entity)))
        {
            var isStale = !entry.Metadata.IsOwned() ? IsEntityStaleAsync(entry, cancellationToken)
                : entry.Metadata.IsMappedToJson() ? IsJsonStaleAsync(entry, cancellationToken)
                : IsOwnedStaleAsync(entry, cancellationToken);
            if (await isStale.ConfigureAwait(false))
                stale.Add(entry);
        }

        return stale;
    }

    private static IEnumerable<EntityEntry> WithOwned(EntityEntry entry) =>
        entry.Ownerships().SelectMany(navigation => navigation.ObjectsOf(entry.Entity)).Select(entry.Context.Entry).SelectMany(WithOwned).Append(entry);

    private bool IsChanged(PropertyEntry property) => !property.WasLoadedAs(property.CurrentValue) && !LacksOriginalValue(property);

    private bool LacksOriginalValue(PropertyEntry property) =>
        property.Metadata.IsShadowProperty() && attached.Contains(property.EntityEntry.Entity) && property.WasLoadedAs(property.Metadata.Sentinel);

    private IEnumerable<PropertyEntry> NotSaved(EntityEntry entry) => entry.Properties.Where(property => !saved.Contains(entry, property.Metadata));

    // If the row is gone, the save fails by itself.
    private async Task<bool> IsEntityStaleAsync(EntityEntry entry, CancellationToken cancellationToken)
    {
        var changed = NotSaved(entry).Where(IsChanged).ToList();
        var complexes = entry.Metadata.GetComplexProperties().Where(complex => !saved.Contains(entry, complex)).ToList();
        if (changed.Count + complexes.Count == 0 || await RowQuery.Of(entry).ReadAsync(cancellationToken).ConfigureAwait(false) is not { } row)
            return false;

        var original = complexes.Count > 0 ? entry.OriginalValues.ToObject() : null;
        return changed.Exists(property => !property.WasLoadedAs(row.ValueOf(property.Metadata)))
            || complexes.Exists(complex => ComplexValues.Conflict(complex, original!, entry.Entity, row.Entity, member => !saved.Contains(entry, member)));
    }

    // A replaced object has two entries with one key. The deleted one has the values that were loaded.
    private async Task<bool> IsOwnedStaleAsync(EntityEntry owned, CancellationToken cancellationToken)
    {
        if (owned.State == EntityState.Added)
        {
            var key = owned.Metadata.FindPrimaryKey()!;
            return owned.Metadata.FindOwnership()!.IsUnique
                && !unsaved.Exists(other => other.State == EntityState.Deleted && other.Metadata == owned.Metadata && other.HasKey(key, owned, key.Properties))
                && await owned.GetDatabaseValuesAsync(cancellationToken).ConfigureAwait(false) is not null;
        }

        var overwritten = NotSaved(owned).Where(property => !property.Metadata.IsKey() && (owned.State == EntityState.Deleted || IsChanged(property))).ToList();
        return overwritten.Count > 0
            && (await owned.GetDatabaseValuesAsync(cancellationToken).ConfigureAwait(false) is not { } stored || overwritten.Exists(property => !property.WasLoadedAs(stored[property.Metadata])));
    }

    // A save may write the whole column, or find an element by its place. So the column counts as one value.
    private async Task<bool> IsJsonStaleAsync(EntityEntry owned, CancellationToken cancellationToken) =>
        (owned.State != EntityState.Modified || owned.Properties.Any(IsChanged))
        && _json.Value.ColumnOf(owned) is var (owner, column)
        && _checkedJson.Add((owner, column))
        && await RowQuery.Of(owner).ReadAsync(cancellationToken).ConfigureAwait(false) is { } row
        && !_json.Value.IsAsLoaded(owner, column, row.Entity);
}
