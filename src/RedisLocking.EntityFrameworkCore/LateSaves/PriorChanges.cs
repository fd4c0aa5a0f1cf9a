using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Update;

namespace RedisLocking.EntityFrameworkCore.LateSaves;

/// <summary>Represents the changes that were already unsaved before a locked call, and so weren't made under its lease.</summary>
/// <remarks>The values are copied, because the call can change the same entity again. A change that can't be compared is attributed to the call.</remarks>
internal sealed class PriorChanges
{
    private readonly DbContext _context;
    private readonly List<Change> _changes;

    /// <param name="context">The context, which might be in use on another thread.</param>
    /// <param name="changedEntity">An entity that the call has already changed, or null.</param>
    public PriorChanges(DbContext context, object? changedEntity)
        : this(context, EntryReader.FindChanged(context).FindAll(entry => !ReferenceEquals(EntryReader.GetEntity(entry), changedEntity)))
    {
    }

    /// <param name="context">The context, which might be in use on another thread.</param>
    /// <param name="changed">The entries that had changes before the call.</param>
    public PriorChanges(DbContext context, List<IUpdateEntry> changed)
    {
        _context = context;
        _changes = EntryReader.TryRead(() => changed.Where(EntryReader.IsComparable).Select(entry => new Change(entry))) ?? [];
    }

    /// <summary>Gets a value indicating whether the call was already running when the changes were read, so that it might have made some of them.</summary>
    public bool IsUncertain { get; init; }

    /// <summary>Returns the entities that the call hasn't changed again.</summary>
    public HashSet<object> FindUntouched() =>
        EntryReader.FindEntities(() => _changes.Where(change => change.IsUntouched()).Select(change => EntryReader.GetEntity(change.Entry))) ?? [];

    /// <summary>Determines whether the context might have any other unsaved change to a property.</summary>
    public bool HasLaterChanges() => EntryReader.FindUnsaved(_context) is not { } unsaved || !unsaved.IsSubsetOf(FindUntouched());

    private sealed class Change(IUpdateEntry entry)
    {
        private readonly EntityState _state = GetStateAfterDetection(entry);
        private readonly IProperty[] _writtenProperties = [.. GetWrittenProperties(entry)];
        private readonly object?[] _values =
            [.. entry.EntityType.GetFlattenedProperties().Select(property => property.GetValueComparer().Snapshot(entry.GetCurrentValue(property)))];

        public IUpdateEntry Entry { get; } = entry;

        public bool IsUntouched()
        {
            if (GetStateAfterDetection(Entry) != _state || !GetWrittenProperties(Entry).SequenceEqual(_writtenProperties))
                return false;

            return Entry.EntityType.GetFlattenedProperties()
                .Zip(_values, (property, value) => property.GetValueComparer().Equals(Entry.GetCurrentValue(property), value))
                .All(isEqual => isEqual);
        }

        // Update marks properties as modified without changing their values.
        private static IEnumerable<IProperty> GetWrittenProperties(IUpdateEntry changed) =>
            changed.EntityType.GetFlattenedProperties().Where(property => changed.IsModified(property) || EntryReader.DiffersFromSnapshot(changed, property));

        private static EntityState GetStateAfterDetection(IUpdateEntry changed) =>
            changed.EntityState == EntityState.Unchanged ? EntityState.Modified : changed.EntityState;
    }
}
