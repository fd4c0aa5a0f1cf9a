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

    /// <summary>The members that have a column each: the properties, also those inside complex types, and the complex properties that are JSON.</summary>
    public static IEnumerable<IPropertyBase> Columns(this ITypeBase type) =>
        type.GetComplexProperties().SelectMany(complex => complex.ComplexType.IsMappedToJson() ? [complex] : complex.ComplexType.Columns()).Concat(type.GetProperties());

    public static object? ValueOf(this IPropertyBase member, object owner) => member.GetGetter().GetClrValue(owner);

    public static bool WasLoadedAs(this PropertyEntry property, object? value) => property.Metadata.GetValueComparer().Equals(property.OriginalValue, value);

    /// <summary>Whether the values of a key are the first values of these properties of another entry.</summary>
    public static bool HasKey(this EntityEntry entry, IKey key, EntityEntry other, IEnumerable<IProperty> properties) =>
        key.Properties.Zip(properties).All(pair => pair.First.GetKeyValueComparer().Equals(entry.Property(pair.First).CurrentValue, other.Property(pair.Second).CurrentValue));

    /// <summary>The elements of a collection, or the object of a reference if there is one.</summary>
    public static List<object> ObjectsOf(this IPropertyBase member, object owner) => member.ValueOf(owner) switch
    {
        null => [],
        IEnumerable elements when member.IsCollection => [.. elements.OfType<object>()],
        var single => [single],
    };
}
