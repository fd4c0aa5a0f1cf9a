using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Update;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>
/// Remembers the timestamps that were already changed when a request acquired its lock, such as the time at which middleware has last seen a user. Concurrent
/// requests are expected to overwrite them, so they don't cause a save to be rejected.
/// </summary>
internal sealed class PriorTimestamps
{
    private volatile List<Timestamp> _timestamps = [];

    /// <summary>Finds the changed timestamps of an entry without modifying it, because another thread might be using the context.</summary>
    public static IEnumerable<Timestamp> Find(IUpdateEntry entry)
    {
        if (entry.EntityType.GetChangeTrackingStrategy() == ChangeTrackingStrategy.ChangingAndChangedNotifications)
            yield break;

        foreach (var property in entry.EntityType.GetProperties())
        {
            if (IsTimestamp(property.ClrType) && !Equals(entry.GetCurrentValue(property), entry.GetOriginalValue(property)))
                yield return new Timestamp(entry.ToEntityEntry().Entity, property, entry.GetCurrentValue(property));
        }
    }

    public void Replace(List<Timestamp> timestamps) => _timestamps = timestamps;

    /// <summary>Determines whether the property still has a timestamp that was set before the lock.</summary>
    public bool Contains(PropertyEntry property) => _timestamps.Exists(timestamp =>
        ReferenceEquals(timestamp.Entity, property.EntityEntry.Entity)
        && timestamp.Property == property.Metadata
        && Equals(timestamp.Value, property.CurrentValue));

    private static bool IsTimestamp(Type type) =>
        type == typeof(DateTime) || type == typeof(DateTime?) || type == typeof(DateTimeOffset) || type == typeof(DateTimeOffset?);

    internal sealed record Timestamp(object Entity, IProperty Property, object? Value);
}
