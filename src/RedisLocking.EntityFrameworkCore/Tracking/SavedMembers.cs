using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>The columns that a transaction has saved. No other transaction can change them, but the database may have rounded their values.</summary>
internal sealed class SavedMembers
{
    private HashSet<Member> _members = [];

    /// <summary>Returns what a save of these entries is going to write.</summary>
    public static SavedMembers Of(List<EntityEntry> unsaved) => new() { _members = [.. unsaved.SelectMany(Written)] };

    public void Add(SavedMembers other) => _members.UnionWith(other._members);

    /// <summary>Whether all columns of the property are saved.</summary>
    public bool Contains(EntityEntry entry, IPropertyBase property) =>
        _members.Contains(new(entry.Entity, null)) || _members.Contains(new(entry.Entity, property))
        || (property is IComplexProperty complex && complex.ComplexType.Columns().All(column => _members.Contains(new(entry.Entity, column))));

    public SavedMembers Copy() => new() { _members = [.. _members] };

    private static IEnumerable<Member> Written(EntityEntry entry) => entry.State switch
    {
        EntityState.Added => [new(entry.Entity, null)],
        EntityState.Modified => entry.Metadata.Columns().Where(column => entry.Member(column).IsModified).Select(column => new Member(entry.Entity, column)),
        _ => [],
    };

    // A null property stands for all. An entity may have an equality of its own, which changes with its values.
    private readonly record struct Member(object Entity, IPropertyBase? Property)
    {
        public bool Equals(Member other) => ReferenceEquals(Entity, other.Entity) && Property == other.Property;

        public override int GetHashCode() => HashCode.Combine(RuntimeHelpers.GetHashCode(Entity), Property);
    }
}
