using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>Finds unsaved changes that would overwrite what another transaction has committed since the entity was loaded.</summary>
internal static class StaleChanges
{
    /// <param name="unsaved">The entries with changes.</param>
    /// <param name="saved">The entities that this transaction has saved. It has locked their rows, and the database may have rounded their values.</param>
    /// <param name="cancellationToken">Cancels the queries.</param>
    public static async Task<List<EntityEntry>> FindAsync(IEnumerable<EntityEntry> unsaved, HashSet<object> saved, CancellationToken cancellationToken)
    {
        var stale = new List<EntityEntry>();
        foreach (var entry in unsaved.Where(entry => entry.State == EntityState.Modified && !entry.Metadata.IsOwned() && !saved.Contains(entry.Entity)))
        {
            if (await IsStaleAsync(entry, cancellationToken).ConfigureAwait(false))
                stale.Add(entry);
        }

        return stale;
    }

    // Update marks all properties as modified without changing one. It overwrites on purpose, so only the values count.
    private static async Task<bool> IsStaleAsync(EntityEntry entry, CancellationToken cancellationToken)
    {
        var changed = entry.Properties.Where(property => !property.Metadata.IsShadowProperty() && Differs(property, property.CurrentValue)).ToList();
        return changed.Count > 0
            && await RowQuery.Of(entry).ReadAsync(cancellationToken).ConfigureAwait(false) is { } row
            && changed.Exists(property => Differs(property, property.Metadata.GetGetter().GetClrValue(row.Entity)));
    }

    private static bool Differs(PropertyEntry property, object? value) => !property.Metadata.GetValueComparer().Equals(property.OriginalValue, value);
}
