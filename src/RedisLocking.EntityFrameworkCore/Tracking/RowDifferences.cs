using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>How the database differs from one entity and the objects that it owns. Finding the differences changes nothing.</summary>
/// <param name="rows">The rows of the entity, and of the owned objects that <see cref="HasSeparateRow"/> names.</param>
/// <param name="values">The loaded values. Null compares the current values, so that every unsaved change is a difference.</param>
/// <param name="loadedOwned">The owned objects by their owner's key, if there may be undetected changes. Null if values and navigations are as loaded.</param>
internal sealed class RowDifferences(StoredRows rows, LoadedValues? values, ILookup<(IEntityType Type, RowKey Owner), EntityEntry>? loadedOwned)
{
    /// <summary>The members that the database has another value for.</summary>
    public List<(EntityEntry Entry, IPropertyBase Member, object? Stored)> Values { get; } = [];

    /// <summary>The entity or the owned objects that the database no longer has.</summary>
    public List<EntityEntry> Gone { get; } = [];

    /// <summary>The owners that have other objects than the database, or have them in another order.</summary>
    public List<EntityEntry> Owners { get; } = [];

    /// <summary>Whether the database has owned objects that the context lacks.</summary>
    public bool HasNewObjects { get; private set; }

    /// <summary>The copy of an owner has no shadow values. The key of an element in a table is usually one.</summary>
    public static bool HasSeparateRow(IEntityType type) => type.FindOwnership() is { } ownership && !type.IsMappedToJson()
        && (!ownership.IsUnique || type.GetProperties().Any(property => property.IsShadowProperty() && !property.IsPrimaryKey()));

    public static ILookup<(IEntityType Type, RowKey Owner), EntityEntry> ByOwner(IEnumerable<EntityEntry> entries) =>
        entries.Where(entry => entry.Metadata.IsOwned()).ToLookup(owned =>
        {
            var ownership = owned.Metadata.FindOwnership()!;
            return (owned.Metadata, RowKey.Of(owned, ownership.Properties) with { Properties = ownership.PrincipalKey.Properties });
        });

    public void Find(EntityEntry entry, StoredRow? row)
    {
        if (row is null)
        {
            Gone.Add(entry);
            return;
        }

        var hasOriginals = loadedOwned is not null && entry.Metadata.GetChangeTrackingStrategy() == ChangeTrackingStrategy.Snapshot;
        foreach (var property in entry.Properties.Where(property => !property.Metadata.IsPrimaryKey() && row.Has(property.Metadata)))
        {
            var stored = row.ValueOf(property.Metadata);
            if (!AreEqual((property.Metadata, hasOriginals ? property.OriginalValue : property.CurrentValue), stored))
                Values.Add((entry, property.Metadata, stored));
        }

        foreach (var complex in entry.Metadata.GetComplexProperties())
            Compare(entry, complex, complex.ValueOf(hasOriginals ? entry.OriginalValues.ToObject() : entry.Entity), complex.ValueOf(row.Entity));
        foreach (var navigation in entry.Ownerships())
            FindInOwned(entry, navigation, navigation.ObjectsOf(row.Entity));
    }

    private void Compare(EntityEntry entry, IComplexProperty member, object? loaded, object? stored)
    {
        var (mine, theirs) = (member.Scalars(loaded).ToList(), member.Scalars(stored).ToList());
        if (mine.Count != theirs.Count || !mine.Zip(theirs).All(pair => pair.First.Property == pair.Second.Property && AreEqual(pair.First, pair.Second.Value)))
            Values.Add((entry, member, stored));
    }

    private bool AreEqual((IProperty Property, object? Value) loaded, object? stored) =>
        values?.WasLoadedAs(loaded.Property, loaded.Value, stored) ?? ValueSnapshot.AreEqual(loaded.Property, loaded.Value, stored);

    private void FindInOwned(EntityEntry owner, INavigation navigation, List<object> stored)
    {
        var objects = loadedOwned?[(navigation.TargetEntityType, RowKey.Of(owner, navigation.ForeignKey.PrincipalKey.Properties))].ToList()
            ?? navigation.ObjectsOf(owner.Entity).ConvertAll(owner.Context.Entry);
        var (found, isInOrder) = (0, true);
        foreach (var (index, owned) in objects.Index())
        {
            var place = JsonArrays.Includes(navigation) ? JsonArrays.PlaceOf(owned) : 0;
            var row = HasSeparateRow(owned.Metadata) ? rows.Find(owned) : stored.ElementAtOrDefault(place) is { } copy ? new StoredRow(copy) : null;
            Find(owned, row);
            found += row is null ? 0 : 1;
            isInOrder &= loadedOwned is not null || !JsonArrays.Includes(navigation) || place == index;
        }

        HasNewObjects |= found < stored.Count;
        if (found != stored.Count || found != objects.Count || !isInOrder)
            Owners.Add(owner);
    }
}
