using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>The properties that a transaction has saved. No other transaction can change them, but the database may have rounded their values.</summary>
internal sealed class SavedMembers
{
    private HashSet<Member> _members = [];

    /// <summary>Call it before the entry is saved.</summary>
    public void Add(EntityEntry entry)
    {
        if (entry.State == EntityState.Added)
        {
            _members.Add(new(entry.Entity, null));
        }
        else if (entry.State == EntityState.Modified)
        {
            IEnumerable<MemberEntry> members = [.. entry.Properties, .. entry.ComplexProperties, .. entry.ComplexCollections];
            _members.UnionWith(members.Where(member => member.IsModified).Select(member => new Member(entry.Entity, member.Metadata)));
        }
    }

    public bool Contains(EntityEntry entry, IPropertyBase property) => _members.Contains(new(entry.Entity, null)) || _members.Contains(new(entry.Entity, property));

    public SavedMembers Copy() => new() { _members = [.. _members] };

    // A null property stands for all. An entity may have an equality of its own, which changes with its values.
    private readonly record struct Member(object Entity, IPropertyBase? Property)
    {
        public bool Equals(Member other) => ReferenceEquals(Entity, other.Entity) && Property == other.Property;

        public override int GetHashCode() => HashCode.Combine(RuntimeHelpers.GetHashCode(Entity), Property);
    }
}
