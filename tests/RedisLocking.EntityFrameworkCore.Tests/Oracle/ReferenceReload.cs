using System.Data.Common;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Models the reload of a guard as <see cref="AllowedDifferences"/> describes it. It preserves changes that EF Core hasn't detected.</summary>
internal sealed class ReferenceReload
{
    private readonly HashSet<object> _itemsWithUndetectedTags = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<Item> _missingItems = [];

    public void TrackUndetectedChange(Call call)
    {
        // With these mappings, EF Core doesn't detect a change inside the list of tags.
        var ignoresInPlaceChanges = call.Db.Mapping is Mapping.SoftDeleteAndNoComparer or Mapping.ChangeTrackingProxies;
        var isUndetectedChange = call.Step.Operation == Changes.TagInPlace && ignoresInPlaceChanges;
        if (isUndetectedChange && call.Request.Variables.GetValueOrDefault(call.Number) is { } item)
            _itemsWithUndetectedTags.Add(item);
    }

    /// <summary>Detaches an item whose row was deleted or hidden at a reload, or whose reload might have failed, so that its key can be reused.</summary>
    public void DetachMissing(OracleDb db, int id)
    {
        foreach (var item in _missingItems.Where(item => item.Id == id))
        {
            object?[] itemAndOwnedEntities = [item, item.Box, item.Label];
            var entries = db.ChangeTracker.Entries().Where(entry => itemAndOwnedEntities.Contains(entry.Entity)).ToList();
            foreach (var entry in entries)
                entry.State = EntityState.Detached;
        }
    }

    public void DropChangesAndReload(OracleDb db)
    {
        foreach (var entry in db.ChangeTracker.Entries().Where(entry => entry.State is EntityState.Added or EntityState.Deleted).ToList())
            entry.State = EntityState.Detached;
        _missingItems.UnionWith(db.ChangeTracker.Entries<Item>().Select(entry => entry.Entity));
        _itemsWithUndetectedTags.Clear();
        try
        {
            ReloadEntities(db, dropsChanges: true);
        }
        catch (DbException)
        {
            db.ChangeTracker.Clear(); // The transaction around the handler has failed.
        }
    }

    public void ReloadEntities(OracleDb db, bool dropsChanges = false)
    {
        foreach (var entry in db.ChangeTracker.Entries().Where(entry => entry.Entity is Item or Seller or Sale or Box).ToList())
        {
            if (entry.State != EntityState.Detached)
                Reload(entry, dropsChanges);
        }
    }

    private static object? ToComparable(object? value) => value is List<string> tags ? string.Join(' ', tags) : value;

    private void Reload(EntityEntry entry, bool dropsChanges)
    {
        // Unlike GetDatabaseValues, this query applies the filters, so it also detects a hidden row.
        if (entry.Entity is Item { Id: var id } item)
        {
            var isRowVisible = ((OracleDb)entry.Context).Items.Any(row => row.Id == id);
            if (!isRowVisible)
                _missingItems.Add(item);
        }

        // An item whose row is deleted remains tracked here, because saving a later change to it must fail.
        var stored = entry.GetDatabaseValues();
        if (stored is null)
        {
            if (entry.Entity is Sale)
                entry.Reload();
            else if (entry.State == EntityState.Modified)
                entry.State = EntityState.Unchanged;
            return;
        }

        CopyStoredValues(entry, stored, dropsChanges);
    }

    private void CopyStoredValues(EntityEntry entry, PropertyValues stored, bool dropsChanges)
    {
        var hasOriginals = entry.Metadata.GetChangeTrackingStrategy() == ChangeTrackingStrategy.Snapshot;
        var properties = entry.Properties.Concat(entry.ComplexProperties.SelectMany(complex => complex.Properties));
        foreach (var property in properties.Where(property => !property.Metadata.IsKey()))
        {
            var loadedValue = hasOriginals ? property.OriginalValue : property.CurrentValue;
            var isCurrent = Equals(ToComparable(loadedValue), ToComparable(stored[property.Metadata]));
            var hasUndetectedChange = property.Metadata.Name == nameof(Item.Tags) && _itemsWithUndetectedTags.Contains(entry.Entity);
            if ((isCurrent && !dropsChanges) || hasUndetectedChange)
                continue;

            property.CurrentValue = stored[property.Metadata];
            if (hasOriginals || property.Metadata.IsForeignKey())
                property.OriginalValue = stored[property.Metadata];
            property.IsModified = false;
        }
    }
}
