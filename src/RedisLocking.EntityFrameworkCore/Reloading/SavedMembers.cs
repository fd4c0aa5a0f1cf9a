using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>Tracks the columns that a transaction has saved. No other transaction can change them, but the database might have rounded their values.</summary>
internal sealed class SavedMembers
{
    private HashSet<Member> _members = [];

    /// <summary>Returns the members that a save of these entries will write.</summary>
    public static SavedMembers From(List<EntityEntry> unsaved) => new() { _members = [.. unsaved.SelectMany(GetWrittenMembers)] };

    public void Add(SavedMembers other) => _members.UnionWith(other._members);

    /// <summary>Determines whether all columns of the property are saved.</summary>
    public bool Contains(EntityEntry entry, IPropertyBase property)
    {
        var wasInserted = _members.Contains(new(entry.Entity, Property: null));
        if (wasInserted || _members.Contains(new(entry.Entity, property)))
            return true;

        return property is IComplexProperty complex && complex.ComplexType.GetColumnMembers().All(column => _members.Contains(new(entry.Entity, column)));
    }

    public SavedMembers Copy() => new() { _members = [.. _members] };

    private static IEnumerable<Member> GetWrittenMembers(EntityEntry entry) => entry.State switch
    {
        EntityState.Added => [new(entry.Entity, Property: null)],
        EntityState.Modified => entry.Metadata.GetColumnMembers()
            .Where(column => entry.Member(column).IsModified)
            .Select(column => new Member(entry.Entity, column)),
        _ => [],
    };

    // A null property represents all properties. Entities are compared by reference, because an overridden Equals can depend on mutable values.
    private readonly record struct Member(object Entity, IPropertyBase? Property)
    {
        public bool Equals(Member other) => ReferenceEquals(Entity, other.Entity) && Property == other.Property;

        public override int GetHashCode() => HashCode.Combine(RuntimeHelpers.GetHashCode(Entity), Property);
    }
}
