using System.Collections;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>Reads the members of an entity, whether it is tracked or not.</summary>
internal static class Members
{
    public static IEnumerable<INavigation> Ownerships(this EntityEntry owner) =>
        owner.Metadata.GetNavigations().Where(navigation => navigation.ForeignKey.IsOwnership && !navigation.IsOnDependent);

    /// <summary>The objects that an entity owns at any depth, and then the entity.</summary>
    public static IEnumerable<EntityEntry> WithOwned(this EntityEntry entry) =>
        entry.Ownerships().SelectMany(navigation => navigation.ObjectsOf(entry.Entity)).Select(entry.Context.Entry).SelectMany(WithOwned).Append(entry);

    /// <summary>The members that have a column each: the properties, also those inside complex types, and the complex properties that are JSON.</summary>
    public static IEnumerable<IPropertyBase> Columns(this ITypeBase type) =>
        type.GetComplexProperties().SelectMany(complex => complex.ComplexType.IsMappedToJson() ? [complex] : complex.ComplexType.Columns())
            .Concat(type.GetProperties());

    public static object? ValueOf(this IPropertyBase member, object owner) => member.GetGetter().GetClrValue(owner);

    /// <summary>The properties and the complex properties.</summary>
    public static IEnumerable<IPropertyBase> ValueMembers(this ITypeBase type) => type.GetProperties().Concat<IPropertyBase>(type.GetComplexProperties());

    /// <summary>The value of a property, or all values inside that of a complex property.</summary>
    public static IEnumerable<(IProperty Property, object? Value)> Scalars(this IPropertyBase member, object? value) => member is IComplexProperty complex
        ? from part in Objects(complex, value)
          from inner in complex.ComplexType.ValueMembers()
          where !inner.IsShadowProperty()
          from scalar in inner.Scalars(inner.ValueOf(part))
          select scalar
        : [((IProperty)member, value)];

    /// <summary>Whether the values of a key are the first values of these properties of another entry.</summary>
    public static bool HasKey(this EntityEntry entry, IKey key, EntityEntry other, IEnumerable<IProperty> properties) =>
        key.Properties.Zip(properties).All(pair =>
            pair.First.GetKeyValueComparer().Equals(entry.Property(pair.First).CurrentValue, other.Property(pair.Second).CurrentValue));

    /// <summary>The elements of a collection, or the object of a reference if there is one.</summary>
    public static List<object> ObjectsOf(this IPropertyBase member, object owner) => Objects(member, member.ValueOf(owner));

    private static List<object> Objects(IPropertyBase member, object? value) => value switch
    {
        null => [],
        IEnumerable elements when member.IsCollection => [.. elements.OfType<object>()],
        var single => [single],
    };
}
