using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Update;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>Represents the changes that were already unsaved before a <c>RunWithFenceAsync</c> call, and so weren't made under its lease.</summary>
/// <remarks>The values are copied, because the call can change the same entity again. A change that can't be compared is attributed to the call.</remarks>
internal sealed class PriorChanges
{
    private readonly List<Change> _changes;

    /// <param name="context">The context, which might be in use on another thread.</param>
    /// <param name="changedEntity">An entity that the call has already changed, or null.</param>
    public PriorChanges(DbContext context, object? changedEntity) => _changes = EntryReader.ReadOrEmpty(() => EntryReader.GetEntries(context)
        .Where(entry => EntryReader.HasChanges(entry) && IsComparable(entry))
        .Where(entry => !ReferenceEquals(EntryReader.GetEntity(entry), changedEntity))
        .Select(entry => new Change(entry)));

    /// <summary>Returns the entities that the call hasn't changed again.</summary>
    public HashSet<object> FindUntouched() => EntryReader.FindEntities(() => _changes.Where(change => change.IsUntouched()).Select(change => change.Entry));

    // The flattened properties don't include the elements of a complex collection.
    private static bool IsComparable(IUpdateEntry entry) => !entry.EntityType.GetFlattenedComplexProperties().Any(property => property.IsCollection);

    private sealed class Change(IUpdateEntry entry)
    {
        private readonly EntityState _state = GetStateAfterDetection(entry);
        private readonly object?[] _values =
            [.. entry.EntityType.GetFlattenedProperties().Select(property => property.GetValueComparer().Snapshot(entry.GetCurrentValue(property)))];

        public IUpdateEntry Entry { get; } = entry;

        public bool IsUntouched()
        {
            if (GetStateAfterDetection(Entry) != _state)
                return false;

            return Entry.EntityType.GetFlattenedProperties()
                .Zip(_values, (property, value) => property.GetValueComparer().Equals(Entry.GetCurrentValue(property), value))
                .All(isEqual => isEqual);
        }

        private static EntityState GetStateAfterDetection(IUpdateEntry changed) =>
            changed.EntityState == EntityState.Unchanged ? EntityState.Modified : changed.EntityState;
    }
}
