using System.Collections;
using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Reloading;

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

        // If the comparer returns the same object instead of a copy, an in-place change would also change this snapshot.
        var needsFingerprint = ReferenceEquals(_copy, value) && CanHideChanges(property);
        _fingerprint = needsFingerprint ? GetFingerprint(property, value) : null;
    }

    public IProperty Property { get; }

    /// <summary>Gets whether the value has a fingerprint, because EF Core would miss an in-place change.</summary>
    public bool HasFingerprint => _fingerprint is not null;

    /// <summary>Determines whether the property can contain a mutable object whose in-place changes EF Core might not detect.</summary>
    public static bool CanHideChanges(IProperty property)
    {
        var isImmutable = property.ClrType.IsValueType || property.ClrType == typeof(string);
        if (isImmutable || property.IsKey() || property.IsConcurrencyToken)
            return false;

        var isPrimitiveCollection = property.GetElementType() is not null && property.GetValueConverter() is null;
        return !isPrimitiveCollection && HasStoredForm(property);
    }

    /// <summary>Determines whether two values are equal for EF Core, or have the same database representation.</summary>
    public static bool AreEqual(IProperty property, object? left, object? right)
    {
        if (property.GetValueComparer().Equals(left, right))
            return true;
        if (!HasStoredForm(property))
            return false;

        return GetFingerprint(property, left) is { } fingerprint && AreFingerprintsEqual(property, fingerprint, GetFingerprint(property, right));
    }

    /// <summary>
    /// Returns whether the value has a stable fingerprint. An encrypting converter can return a different result each time, so two reads might always differ.
    /// </summary>
    public static bool IsComparable(IProperty property, object? value) =>
        !CanHideChanges(property) || AreFingerprintsEqual(property, GetFingerprint(property, value), GetFingerprint(property, value));

    /// <summary>Determines whether a value equals the one that this snapshot was taken of, as it was at that time.</summary>
    public bool Matches(object? value)
    {
        if (_fingerprint is null)
            return AreEqual(Property, _copy, value);
        if (AreFingerprintsEqual(Property, _fingerprint, GetFingerprint(Property, value)))
            return true;

        // Different fingerprints prove a change only if the fingerprint is stable. Otherwise, fall back to EF Core's comparer.
        return !IsComparable(Property, value) && Property.GetValueComparer().Equals(_copy, value);
    }

    // Determines whether the database representation of a value can be computed. JSON columns are included, because Npgsql maps any class to JSON without a
    // converter.
    private static bool HasStoredForm(IProperty property) =>
        property.ClrType == typeof(byte[]) || property.FindRelationalTypeMapping() is { Converter: not null } || IsJsonColumn(property);

    private static bool IsJsonColumn(IProperty property) => property.FindRelationalTypeMapping() is { StoreType: "json" or "jsonb" };

    private static bool AreFingerprintsEqual(IProperty property, object? left, object? right)
    {
        if (StructuralComparisons.StructuralEqualityComparer.Equals(left, right))
            return true;

        return IsJsonColumn(property) && left is string leftJson && right is string rightJson && IsSameJson(leftJson, rightJson);
    }

    // The database can reorder the keys of a JSON value and change its white space.
    private static bool IsSameJson(string left, string right)
    {
        try
        {
            return JsonElement.DeepEquals(JsonElement.Parse(left), JsonElement.Parse(right));
        }
        catch (JsonException)
        {
            // The application has assigned text that isn't JSON, which can't equal a stored value.
            return false;
        }
    }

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
