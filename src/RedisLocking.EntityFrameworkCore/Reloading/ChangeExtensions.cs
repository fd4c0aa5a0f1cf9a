using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>Provides extension methods that find and accept changes without change detection, which the application might have turned off.</summary>
internal static class ChangeExtensions
{
    /// <summary>Returns whether a scalar or complex property of an entry is marked as modified, or differs from its original value.</summary>
    public static bool HasChangedValues(this EntityEntry entry)
    {
        if (entry.Properties.Any(IsChanged))
            return true;

        return HasSnapshot(entry) && entry.Metadata.GetComplexProperties().Any(complex => ComplexValues.IsChanged(entry, complex));
    }

    /// <summary>Returns whether a property is marked as modified, or differs from its original value.</summary>
    [SuppressMessage("Usage", "EF1001", Justification = "An internal entry is only used through its public interface, IUpdateEntry.")]
    public static bool IsChanged(this PropertyEntry property)
    {
        if (property.IsModified)
            return true;

        // After a reload has displaced a dependent from a one-to-one relationship, its required foreign key reads as null until it's reloaded too.
        if (property.EntityEntry.GetInfrastructure().IsConceptualNull(property.Metadata))
            return false;

        return HasSnapshot(property.EntityEntry) && !property.Metadata.GetValueComparer().Equals(property.CurrentValue, property.OriginalValue);
    }

    /// <summary>Makes the current value of a property its original value, so that a save doesn't write it.</summary>
    public static void AcceptCurrentValue(this PropertyEntry property)
    {
        // Setting IsModified would mark the placeholder as loaded, and Update would then write it.
        if (property.HasPlaceholder())
            return;

        var hasOriginals = property.EntityEntry.Metadata.GetChangeTrackingStrategy() != ChangeTrackingStrategy.ChangingAndChangedNotifications;
        if (hasOriginals || property.Metadata.IsConcurrencyToken)
            property.OriginalValue = property.CurrentValue;
        property.IsModified = false;
    }

    private static bool HasSnapshot(EntityEntry entry) => entry.Metadata.GetChangeTrackingStrategy() == ChangeTrackingStrategy.Snapshot;
}
