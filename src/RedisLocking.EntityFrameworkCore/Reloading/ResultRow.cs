using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>Represents one result of a query, and the tracked entities from which EF Core has built it.</summary>
internal readonly record struct ResultRow<T>(T Value, List<EntityEntry> Entries)
{
    /// <summary>Gets whether the result was computed from entities, instead of being one of them.</summary>
    public bool IsProjection => Entries.Count > 0 && !Entries.Exists(IsValue);

    public bool IsValue(EntityEntry entry) => ReferenceEquals(entry.Entity, Value);
}
