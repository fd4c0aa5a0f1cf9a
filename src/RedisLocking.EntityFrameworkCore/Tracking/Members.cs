using System.Collections;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>Reads the members of an entity, whether it is tracked or not.</summary>
internal static class Members
{
    public static IEnumerable<INavigation> Ownerships(this EntityEntry owner) =>
        owner.Metadata.GetNavigations().Where(navigation => navigation.ForeignKey.IsOwnership && !navigation.IsOnDependent);

    public static object? ValueOf(this IPropertyBase member, object owner) => member.GetGetter().GetClrValue(owner);

    /// <summary>The elements of a collection, or the object of a reference if there is one.</summary>
    public static List<object> ObjectsOf(this IPropertyBase member, object owner) => member.ValueOf(owner) switch
    {
        null => [],
        IEnumerable elements when member.IsCollection => [.. elements.OfType<object>()],
        var single => [single],
    };
}
