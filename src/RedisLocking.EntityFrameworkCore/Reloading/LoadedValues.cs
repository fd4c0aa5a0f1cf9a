using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>
/// Stores the original values that EF Core doesn't retain: the content of an object without a value comparer, and all values of an entity that uses
/// <see cref="ChangeTrackingStrategy.ChangingAndChangedNotifications"/>, as change-tracking proxies do.
/// </summary>
internal sealed class LoadedValues
{
    private static readonly ConditionalWeakTable<IEntityType, IPropertyBase[]> MembersThatHideChanges = [];

    // A weak table has a finalizer, and most contexts need neither of these.
    private ConditionalWeakTable<object, ValueSnapshot>? _snapshotsByValue;
    private ConditionalWeakTable<object, Dictionary<IProperty, object?>>? _originalsByEntity;
    private List<(object Value, ValueSnapshot Snapshot)> _snapshotsBeingSaved = [];

    private ConditionalWeakTable<object, ValueSnapshot> SnapshotsByValue => _snapshotsByValue ??= [];

    /// <summary>Determines whether an entity type has a value whose in-place changes EF Core might not detect.</summary>
    public static bool CanHideChanges(IEntityType type) => GetMembersThatHideChanges(type).Length > 0;

    /// <summary>Takes a snapshot of each value whose in-place changes EF Core wouldn't detect.</summary>
    /// <param name="entry">The entry whose values are read.</param>
    /// <param name="overwrite">Whether an existing snapshot of a value is replaced, so that any previous in-place change is forgotten.</param>
    public void RememberSnapshots(EntityEntry entry, bool overwrite)
    {
        if (!CanHideChanges(entry.Metadata))
            return;

        foreach (var (value, snapshot) in SnapshotContents(entry, GetMembersThatHideChanges(entry.Metadata)))
        {
            if (overwrite)
                SnapshotsByValue.AddOrUpdate(value, snapshot);
            else
                SnapshotsByValue.TryAdd(value, snapshot);
        }
    }

    /// <summary>Stores the current values as the original ones if the entity's change tracking strategy retains none.</summary>
    public void RememberOriginals(EntityEntry entry)
    {
        if (!LacksOriginals(entry))
            return;

        _originalsByEntity ??= [];
        _originalsByEntity.AddOrUpdate(entry.Entity, entry.Properties.ToDictionary(property => property.Metadata, CreateSnapshot));
    }

    /// <summary>Takes snapshots of the values that a save will write. An in-place change remains unsaved if the save writes only other columns.</summary>
    public void OnSaving(IEnumerable<EntityEntry> unsaved) =>
        _snapshotsBeingSaved = [.. unsaved.SelectMany(entry => SnapshotContents(entry, GetWrittenMembers(entry)))];

    public void OnSaved()
    {
        foreach (var (value, snapshot) in _snapshotsBeingSaved)
            SnapshotsByValue.AddOrUpdate(value, snapshot);
        _snapshotsBeingSaved = [];
    }

    public bool WasLoadedAs(PropertyEntry property, object? value) => WasLoadedAs(property.Metadata, GetOriginalValue(property), value);

    /// <summary>Returns whether a value equals what the loaded value was before any in-place change.</summary>
    public bool WasLoadedAs(IProperty property, object? loaded, object? value)
    {
        var snapshot = FindSnapshot(property, loaded);
        return snapshot is null ? ValueSnapshot.AreEqual(property, loaded, value) : snapshot.Matches(value);
    }

    public bool IsChangedInPlace(IProperty property, object? value) => FindSnapshot(property, value) is { } snapshot && !snapshot.Matches(value);

    public bool IsChangedInPlace(EntityEntry entry, IPropertyBase member) =>
        member.GetScalars(entry.Member(member).CurrentValue).Any(scalar => IsChangedInPlace(scalar.Property, scalar.Value));

    private static bool LacksOriginals(EntityEntry entry) =>
        entry.Metadata.GetChangeTrackingStrategy() == ChangeTrackingStrategy.ChangingAndChangedNotifications;

    private static IEnumerable<IPropertyBase> GetWrittenMembers(EntityEntry entry) =>
        GetMembersThatHideChanges(entry.Metadata).Where(member => entry.State == EntityState.Added || entry.Member(member).IsModified);

    private static object? CreateSnapshot(PropertyEntry property) => property.Metadata.GetValueComparer().Snapshot(property.CurrentValue);

    private static IPropertyBase[] GetMembersThatHideChanges(IEntityType type) =>
        MembersThatHideChanges.GetValue(type, static type => [.. type.GetValueMembers().Where(CanHideChanges)]);

    private static bool CanHideChanges(IPropertyBase member) =>
        member is IComplexProperty complex ? complex.ComplexType.GetValueMembers().Any(CanHideChanges) : ValueSnapshot.CanHideChanges((IProperty)member);

    private static IEnumerable<(object Value, ValueSnapshot Snapshot)> SnapshotContents(EntityEntry entry, IEnumerable<IPropertyBase> members)
    {
        foreach (var (property, value) in members.SelectMany(member => member.GetScalars(entry.Member(member).CurrentValue)))
        {
            if (value is null || !ValueSnapshot.CanHideChanges(property))
                continue;

            // With a notification strategy, EF Core doesn't inspect the content of a value even if it has a comparer, so every value needs a snapshot.
            var snapshot = new ValueSnapshot(property, value);
            if (snapshot.HasFingerprint || entry.Metadata.GetChangeTrackingStrategy() != ChangeTrackingStrategy.Snapshot)
                yield return (value, snapshot);
        }
    }

    private object? GetOriginalValue(PropertyEntry property)
    {
        if (!LacksOriginals(property.EntityEntry))
            return property.OriginalValue;

        return _originalsByEntity is not null && _originalsByEntity.TryGetValue(property.EntityEntry.Entity, out var originals)
            ? originals[property.Metadata]
            : property.CurrentValue;
    }

    private ValueSnapshot? FindSnapshot(IProperty property, object? value)
    {
        if (value is null || _snapshotsByValue is null || !_snapshotsByValue.TryGetValue(value, out var snapshot))
            return null;

        // One object can be the value of multiple properties, but its snapshot applies only to the property for which it was taken.
        return snapshot.Property == property ? snapshot : null;
    }
}
