using System.Collections;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>
/// Gives one entity, and the objects that it owns, the values of the database as current values. <see cref="EntityEntry.Reload"/> is not
/// enough, because it leaves out owned types, JSON columns and query filters.
/// </summary>
internal static class EntityReload
{
    public static async Task RunAsync(EntityEntry entry, CancellationToken cancellationToken)
    {
        var query = RowQuery.Of(entry);
        if (await query.ReadAsync(cancellationToken).ConfigureAwait(false) is not { } row)
        {
            Forget(entry);
            return;
        }

        foreach (var (property, value) in row.ShadowValues)
            entry.Property(property).CurrentValue = value;
        await CopyAsync(entry, row.Entity, cancellationToken).ConfigureAwait(false);

        // Find would return an entity that was soft-deleted since. An unchanged row stays, because it may be loaded with IgnoreQueryFilters.
        if (entry.State == EntityState.Modified && !await query.PassesFiltersAsync(cancellationToken).ConfigureAwait(false))
            Forget(entry);
    }

    /// <summary>Detaches an entity and what it owns. Only the way through <see cref="EntityState.Deleted"/> takes it out of navigations.</summary>
    public static void Forget(EntityEntry entry)
    {
        if (entry.State == EntityState.Detached)
            return;

        foreach (var owned in Owned(entry).SelectMany(navigation => Objects(navigation, entry.Entity)).ToList())
            Forget(entry.Context.Entry(owned));
        if (entry.State != EntityState.Added)
            entry.State = EntityState.Deleted;
        entry.State = EntityState.Detached;
    }

    /// <summary>A query adds the missing elements of an array in any order, and the next save would store that order.</summary>
    public static void OrderJsonArrays(EntityEntry owner)
    {
        foreach (var navigation in Owned(owner))
        {
            var owned = Objects(navigation, owner.Entity).ConvertAll(owner.Context.Entry);
            owned.ForEach(OrderJsonArrays);
            if (!IsJsonArray(navigation) || owned.Select(PlaceInArray).SequenceEqual(Enumerable.Range(0, owned.Count)))
                continue;

            var array = navigation.GetCollectionAccessor()!;
            foreach (var element in owned.OrderBy(PlaceInArray))
            {
                array.Remove(owner.Entity, element.Entity);
                array.Add(owner.Entity, element.Entity, forMaterialization: true);
            }
        }
    }

    public static IEnumerable<INavigation> Owned(EntityEntry owner) =>
        owner.Metadata.GetNavigations().Where(navigation => navigation.ForeignKey.IsOwnership && !navigation.IsOnDependent);

    private static Task CopyAsync(EntityEntry entry, object stored, CancellationToken cancellationToken)
    {
        foreach (var property in entry.Metadata.GetProperties().Where(property => !property.IsShadowProperty() && !property.IsPrimaryKey()))
            entry.Property(property).CurrentValue = Value(property, stored);
        foreach (var complex in entry.Metadata.GetComplexProperties().Where(complex => !AreEqual(complex, entry.Entity, stored)))
            entry.Member(complex).CurrentValue = Value(complex, stored);
        return CopyOwnedAsync(entry, stored, cancellationToken);
    }

    private static async Task CopyOwnedAsync(EntityEntry owner, object? storedOwner, CancellationToken cancellationToken)
    {
        foreach (var navigation in Owned(owner))
        {
            var stored = storedOwner is null ? null : Objects(navigation, storedOwner);
            foreach (var owned in Objects(navigation, owner.Entity).Select(owner.Context.Entry))
            {
                // The elements of a collection in a table have keys, which an untracked copy may not show.
                if (stored is null || (navigation.IsCollection && !IsJsonArray(navigation)))
                    await ReadOwnedAsync(owned, cancellationToken).ConfigureAwait(false);
                else if (stored.ElementAtOrDefault(navigation.IsCollection ? PlaceInArray(owned) : 0) is { } copy)
                    await CopyAsync(owned, copy, cancellationToken).ConfigureAwait(false);
                else
                    Forget(owned);
            }
        }
    }

    private static async Task ReadOwnedAsync(EntityEntry owned, CancellationToken cancellationToken)
    {
        if (await owned.GetDatabaseValuesAsync(cancellationToken).ConfigureAwait(false) is not { } values)
        {
            Forget(owned);
            return;
        }

        owned.CurrentValues.SetValues(values);
        await CopyOwnedAsync(owned, storedOwner: null, cancellationToken).ConfigureAwait(false);
    }

    private static bool IsJsonArray(INavigation navigation) => navigation.IsCollection && navigation.TargetEntityType.IsMappedToJson();

    // EF counts the elements from 1, in the last part of their key.
    private static int PlaceInArray(EntityEntry element) => (int)element.Property(element.Metadata.FindPrimaryKey()!.Properties[^1]).CurrentValue! - 1;

    private static bool AreEqual(IComplexProperty complex, object left, object right)
    {
        var (lefts, rights) = (Objects(complex, left), Objects(complex, right));
        return lefts.Count == rights.Count && lefts.Zip(rights).All(pair =>
            complex.ComplexType.GetProperties().All(property => property.IsShadowProperty() || property.GetValueComparer().Equals(Value(property, pair.First), Value(property, pair.Second)))
            && complex.ComplexType.GetComplexProperties().All(inner => AreEqual(inner, pair.First, pair.Second)));
    }

    private static List<object> Objects(IPropertyBase member, object owner) => Value(member, owner) switch
    {
        null => [],
        IEnumerable elements when member.IsCollection => [.. elements.OfType<object>()],
        var single => [single],
    };

    private static object? Value(IPropertyBase member, object owner) => member.GetGetter().GetClrValue(owner);
}
