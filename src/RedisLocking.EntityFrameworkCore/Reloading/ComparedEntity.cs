using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>Represents an entity that isn't owned, after it was compared with the database.</summary>
/// <param name="Entry">The entity.</param>
/// <param name="Row">Its current row, or null if the row was deleted.</param>
/// <param name="Differences">The differences of the entity and its owned objects.</param>
/// <param name="IsHidden">Whether a query filter now hides the row.</param>
internal sealed record ComparedEntity(EntityEntry Entry, StoredRow? Row, RowDifferences Differences, bool IsHidden)
{
    public bool IsDifferent => IsHidden || Differences.Values.Count > 0 || Differences.Deleted.Count > 0 || Differences.ChangedOwners.Count > 0;

    /// <summary>Detaches the entity or its owned objects if they were deleted or hidden. Cascading must be turned off.</summary>
    public void DetachMissing()
    {
        foreach (var deleted in Differences.Deleted)
            EntityDetacher.Detach(deleted);
        if (IsHidden)
            EntityDetacher.Detach(Entry);
    }
}
