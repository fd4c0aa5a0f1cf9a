using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>Compares the values of a complex property across the original, current and stored versions of an object.</summary>
internal static class ComplexValues
{
    /// <summary>Returns whether both the current and the stored object have changed the same compared column, relative to the original object.</summary>
    public static bool HasConflict(IComplexProperty complex, object original, object current, object stored, Func<IPropertyBase, bool> isCompared)
    {
        if (complex.ComplexType.IsMappedToJson())
            return HasConflictAsWhole();

        var originalValue = complex.GetMemberValue(original);
        var currentValue = complex.GetMemberValue(current);
        var storedValue = complex.GetMemberValue(stored);
        if (originalValue is null || currentValue is null || storedValue is null)
            return HasConflictAsWhole();

        var hasConflictingColumn = complex.ComplexType.GetProperties()
            .Where(property => isCompared(property))
            .Any(property => !AreEqual(property, originalValue, currentValue) && !AreEqual(property, originalValue, storedValue));
        if (hasConflictingColumn)
            return true;

        return complex.ComplexType.GetComplexProperties()
            .Where(inner => isCompared(inner))
            .Any(inner => HasConflict(inner, originalValue, currentValue, storedValue, isCompared));

        // JSON is stored as one value, and a null object has no columns to compare individually.
        bool HasConflictAsWhole() => !AreEqual(complex, original, current) && !AreEqual(complex, original, stored, isCompared);
    }

    private static bool AreEqual(IComplexProperty complex, object left, object right) => AreEqual(complex, left, right, isCompared: _ => true);

    private static bool AreEqual(IComplexProperty complex, object left, object right, Func<IPropertyBase, bool> isCompared)
    {
        var leftValues = complex.GetObjects(left);
        var rightValues = complex.GetObjects(right);
        if (leftValues.Count != rightValues.Count)
            return false;

        return leftValues.Zip(rightValues).All(pair => HaveEqualMembers(complex.ComplexType, pair.First, pair.Second, isCompared));
    }

    private static bool HaveEqualMembers(IComplexType type, object left, object right, Func<IPropertyBase, bool> isCompared)
    {
        var haveEqualScalars = type.GetProperties()
            .Where(property => isCompared(property))
            .All(property => AreEqual(property, left, right));
        if (!haveEqualScalars)
            return false;

        return type.GetComplexProperties()
            .Where(inner => isCompared(inner))
            .All(inner => AreEqual(inner, left, right, isCompared));
    }

    private static bool AreEqual(IProperty property, object left, object right) =>
        property.IsShadowProperty() || ValueSnapshot.AreEqual(property, property.GetMemberValue(left), property.GetMemberValue(right));
}
