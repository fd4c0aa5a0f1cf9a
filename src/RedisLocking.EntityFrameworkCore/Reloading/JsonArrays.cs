using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>
/// Restores the order of owned collections that are stored in a JSON column after their owner is reloaded. The next save writes such an array in its
/// in-memory order, so that order must match the database.
/// </summary>
internal static class JsonArrays
{
    public static bool IsJsonArray(INavigation navigation) => navigation.IsCollection && navigation.TargetEntityType.IsMappedToJson();

    // The last part of an element's key is its one-based position in the array.
    public static int GetIndex(EntityEntry element)
    {
        var positionProperty = element.Metadata.FindPrimaryKey()!.Properties[^1];
        var position = (int)element.Property(positionProperty).CurrentValue!;
        return position - 1;
    }

    /// <summary>
    /// Accepts the positions in the key of a JSON object. A save generates them for all elements of an array, but accepts only those of the changed elements.
    /// Accepting a reloaded value would then count as a change to the key, which throws.
    /// </summary>
    [SuppressMessage("Usage", "EF1001", Justification = "The public API can't set a key without marking it as modified.")]
    public static void AcceptPositions(EntityEntry jsonObject)
    {
        var entry = jsonObject.GetInfrastructure();
        foreach (var property in jsonObject.Metadata.FindPrimaryKey()!.Properties.Where(entry.HasStoreGeneratedValue))
            entry.SetProperty(property, entry[property], isMaterialization: false, setModified: false);
    }

    /// <summary>Sorts the elements of each array, because a query adds missing elements in an arbitrary order.</summary>
    /// <exception cref="InvalidOperationException">A tracked array has a different length than the array in the database.</exception>
    public static void RestoreOrder(EntityEntry owner, object storedOwner)
    {
        foreach (var navigation in owner.GetOwnedNavigations().Where(navigation => navigation.TargetEntityType.IsMappedToJson()))
        {
            var tracked = navigation.GetObjects(owner.Entity).ConvertAll(owner.Context.Entry);
            var stored = navigation.GetObjects(storedOwner);

            // After a save has moved an element, EF Core can't find it by its new position. The array then has the wrong length, and can't be restored.
            if (tracked.Count != stored.Count)
            {
                throw new InvalidOperationException(
                    $"{owner.Metadata.ShortName()}.{navigation.Name} cannot be reloaded, because this context has saved another version of that JSON. "
                    + "Call ChangeTracker.Clear() before the lock is acquired.");
            }

            if (navigation.IsCollection)
                Sort(navigation, owner, tracked);
            foreach (var (element, copy) in tracked.Zip(stored))
                RestoreOrder(element, copy);
        }
    }

    private static void Sort(INavigation navigation, EntityEntry owner, List<EntityEntry> elements)
    {
        // Don't modify an array that is already in order, because the application might be enumerating it.
        if (elements.Select(GetIndex).SequenceEqual(Enumerable.Range(0, elements.Count)))
            return;

        elements.Sort((left, right) => GetIndex(left) - GetIndex(right));
        var accessor = navigation.GetCollectionAccessor()!;
        foreach (var element in elements)
        {
            accessor.Remove(owner.Entity, element.Entity);
            accessor.Add(owner.Entity, element.Entity, forMaterialization: true);
        }
    }
}
