using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>Represents the values of a primary or foreign key, which are compared with EF Core's key comparers.</summary>
internal readonly record struct RowKey(IReadOnlyList<IProperty> Properties, object?[] Values)
{
    /// <summary>Gets whether a value is null. Such a foreign key refers to no row.</summary>
    public bool HasNull => Values.Contains(null);

    public static RowKey From(EntityEntry entry) => From(entry, entry.Metadata.FindPrimaryKey()!.Properties);

    public static RowKey From(EntityEntry entry, IReadOnlyList<IProperty> properties) =>
        new(properties, [.. properties.Select(property => entry.Property(property).CurrentValue)]);

    public static RowKey From(StoredRow row, IReadOnlyList<IProperty> properties) => new(properties, [.. properties.Select(row.GetValue)]);

    public static RowKey FromOriginal(EntityEntry entry, IReadOnlyList<IProperty> properties) =>
        new(properties, [.. properties.Select(property => entry.Property(property).OriginalValue)]);

    public bool Equals(RowKey other)
    {
        for (var index = 0; index < Values.Length; index++)
        {
            if (!Properties[index].GetKeyValueComparer().Equals(Values[index], other.Values[index]))
                return false;
        }

        return true;
    }

    public override int GetHashCode()
    {
        var hash = 0;
        for (var index = 0; index < Values.Length; index++)
        {
            var valueHash = Values[index] is { } value ? Properties[index].GetKeyValueComparer().GetHashCode(value) : 0;
            hash = HashCode.Combine(hash, valueHash);
        }

        return hash;
    }
}
