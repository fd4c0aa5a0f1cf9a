using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>Owned collections inside a JSON column. The next save stores such an array as it is in memory, so it must be exact.</summary>
internal static class JsonArrays
{
    public static bool Includes(INavigation navigation) => navigation.IsCollection && navigation.TargetEntityType.IsMappedToJson();

    // EF counts the elements from 1, in the last part of their key.
    public static int PlaceOf(EntityEntry element) => (int)element.Property(element.Metadata.FindPrimaryKey()!.Properties[^1]).CurrentValue! - 1;

    /// <summary>Sorts the elements, because a query adds the missing ones in any order.</summary>
    /// <exception cref="InvalidOperationException">An array differs from that of the stored copy.</exception>
    public static void Restore(EntityEntry owner, object storedOwner)
    {
        foreach (var navigation in owner.Ownerships().Where(navigation => navigation.TargetEntityType.IsMappedToJson()))
        {
            var held = navigation.ObjectsOf(owner.Entity).ConvertAll(owner.Context.Entry);
            var stored = navigation.ObjectsOf(storedOwner);

            // EF does not find an element by its new place after a save has moved it.
            if (held.Count != stored.Count)
            {
                throw new InvalidOperationException(
                    $"{owner.Metadata.ShortName()}.{navigation.Name} cannot be reloaded, because this context has saved another version of that JSON. "
                    + "Call ChangeTracker.Clear() before the lock.");
            }

            if (navigation.IsCollection)
                Sort(navigation, owner, held);
            foreach (var (element, copy) in held.Zip(stored))
                Restore(element, copy);
        }
    }

    private static void Sort(INavigation navigation, EntityEntry owner, List<EntityEntry> elements)
    {
        // The application may be enumerating an array that is in order.
        if (elements.Select(PlaceOf).SequenceEqual(Enumerable.Range(0, elements.Count)))
            return;

        elements.Sort((left, right) => PlaceOf(left) - PlaceOf(right));
        var array = navigation.GetCollectionAccessor()!;
        foreach (var element in elements)
        {
            array.Remove(owner.Entity, element.Entity);
            array.Add(owner.Entity, element.Entity, forMaterialization: true);
        }
    }
}
