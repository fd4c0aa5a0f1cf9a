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
    /// <summary>Returns the untracked copy that it has read, or null if the row is gone.</summary>
    public static async Task<object?> RunAsync(EntityEntry entry, CancellationToken cancellationToken)
    {
        var query = RowQuery.Of(entry);
        if (await query.ReadAsync(cancellationToken).ConfigureAwait(false) is not { } row)
        {
            Forget(entry);
            return null;
        }

        foreach (var (property, value) in row.ShadowValues)
            entry.Property(property).CurrentValue = value;
        await CopyAsync(entry, row.Entity, cancellationToken).ConfigureAwait(false);

        // Find would return an entity that was soft-deleted since. An unchanged row stays, because it may be loaded with IgnoreQueryFilters.
        if (entry.State == EntityState.Modified && !await query.PassesFiltersAsync(cancellationToken).ConfigureAwait(false))
            Forget(entry);
        return row.Entity;
    }

    /// <summary>Detaches an entity and what it owns. Only the way through <see cref="EntityState.Deleted"/> takes it out of navigations.</summary>
    public static void Forget(EntityEntry entry)
    {
        if (entry.State == EntityState.Detached)
            return;

        foreach (var owned in entry.Ownerships().SelectMany(navigation => navigation.ObjectsOf(entry.Entity)).ToList())
            Forget(entry.Context.Entry(owned));
        if (entry.State != EntityState.Added)
            entry.State = EntityState.Deleted;
        entry.State = EntityState.Detached;
    }

    private static Task CopyAsync(EntityEntry entry, object stored, CancellationToken cancellationToken)
    {
        foreach (var property in entry.Metadata.GetProperties().Where(property => !property.IsShadowProperty() && !property.IsPrimaryKey()))
            entry.Property(property).CurrentValue = property.ValueOf(stored);
        foreach (var complex in entry.Metadata.GetComplexProperties().Where(complex => !ComplexValues.AreEqual(complex, entry.Entity, stored)))
            entry.Member(complex).CurrentValue = complex.ValueOf(stored);
        return CopyOwnedAsync(entry, stored, cancellationToken);
    }

    private static async Task CopyOwnedAsync(EntityEntry owner, object? storedOwner, CancellationToken cancellationToken)
    {
        foreach (var navigation in owner.Ownerships())
        {
            var stored = storedOwner is null ? null : navigation.ObjectsOf(storedOwner);
            foreach (var owned in navigation.ObjectsOf(owner.Entity).Select(owner.Context.Entry))
            {
                var copy = stored?.ElementAtOrDefault(JsonArrays.Includes(navigation) ? JsonArrays.PlaceOf(owned) : 0);
                if (stored is not null && copy is null)
                    Forget(owned);
                else if (copy is not null && CanCopy(navigation))
                    await CopyAsync(owned, copy, cancellationToken).ConfigureAwait(false);
                else
                    await ReadOwnedAsync(owned, cancellationToken).ConfigureAwait(false);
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

    // An untracked copy has no shadow values. The key of an element in a table is usually one.
    private static bool CanCopy(INavigation owned) => owned.TargetEntityType.IsMappedToJson()
        || (!owned.IsCollection && owned.TargetEntityType.GetProperties().All(property => !property.IsShadowProperty() || property.IsPrimaryKey()));
}
