using System.Collections;
using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>
/// Represents the value of a property at one point in time. EF Core compares an object without a value comparer by reference, so it misses in-place changes
/// and considers two reads of one row different. Such a value is compared by a fingerprint of its database representation instead.
/// </summary>
internal sealed class ValueSnapshot
{
    private static readonly JsonSerializerOptions Json = new() { IncludeFields = true };

    private readonly object? _copy;
    private readonly object? _fingerprint;

    public ValueSnapshot(IProperty property, object? value)
    {
        Property = property;
        _copy = property.GetValueComparer().Snapshot(value);
        _fingerprint = ReferenceEquals(_copy, value) && CanHideChanges(property) ? GetFingerprint(property, value) : null;
    }

    public IProperty Property { get; }

    /// <summary>Gets whether the value has a fingerprint, because EF Core would miss an in-place change.</summary>
    public bool HasFingerprint => _fingerprint is not null;

    public static bool CanHideChanges(IProperty property) =>
        !property.ClrType.IsValueType && property.ClrType != typeof(string) && !property.IsKey() && !property.IsConcurrencyToken
        && (property.GetElementType() is null || property.GetValueConverter() is not null) && HasStoredForm(property);

    public static bool AreEqual(IProperty property, object? left, object? right) => property.GetValueComparer().Equals(left, right)
        || (HasStoredForm(property) && GetFingerprint(property, left) is { } fingerprint && AreSame(fingerprint, GetFingerprint(property, right)));

    /// <summary>
    /// Returns whether the value has a stable fingerprint. An encrypting converter can return a different result each time, so two reads might always differ.
    /// </summary>
    public static bool IsComparable(IProperty property, object? value) =>
        !CanHideChanges(property) || AreSame(GetFingerprint(property, value), GetFingerprint(property, value));

    public bool Matches(object? value) => _fingerprint is null
        ? AreEqual(Property, _copy, value)
        : AreSame(_fingerprint, GetFingerprint(Property, value)) || (!IsComparable(Property, value) && Property.GetValueComparer().Equals(_copy, value));

    // Npgsql maps any class to JSON without a converter.
    private static bool HasStoredForm(IProperty property) => property.ClrType == typeof(byte[])
        || property.FindRelationalTypeMapping() is { Converter: not null } or { StoreType: "json" or "jsonb" };

    private static bool AreSame(object? left, object? right) => StructuralComparisons.StructuralEqualityComparer.Equals(left, right);

    private static object? GetFingerprint(IProperty property, object? value)
    {
        try
        {
            object? stored;
            if (property.GetTypeMapping().Converter is { } converter)
                stored = converter.ConvertToProvider(value);
            else if (value is null or byte[] or string)
                stored = value;
            else
                stored = JsonSerializer.Serialize(value, Json);

            return stored is byte[] bytes ? Convert.ToBase64String(SHA256.HashData(bytes)) : stored;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // An application that only reads a value doesn't need a working conversion for writes. The new object is unequal to every other fingerprint.
            return new object();
        }
    }
}
