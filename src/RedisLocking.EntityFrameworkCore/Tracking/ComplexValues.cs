using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>Compares the values of a complex property across the original, current and stored versions of an object.</summary>
internal static class ComplexValues
{
    /// <summary>Returns whether both the current and the stored object have changed the same compared column, relative to the original object.</summary>
    public static bool HasConflict(IComplexProperty complex, object original, object current, object stored, Func<IPropertyBase, bool> isCompared)
    {
        if (complex.ComplexType.IsMappedToJson()
            || (complex.GetMemberValue(original), complex.GetMemberValue(current), complex.GetMemberValue(stored)) is not ({ } before, { } mine, { } theirs))
            return !AreEqual(complex, original, current) && !AreEqual(complex, original, stored, isCompared);

        var hasConflictingColumn = complex.ComplexType.GetProperties()
            .Any(property => isCompared(property) && !AreEqual(property, before, mine) && !AreEqual(property, before, theirs));
        return hasConflictingColumn
            || complex.ComplexType.GetComplexProperties().Any(inner => isCompared(inner) && HasConflict(inner, before, mine, theirs, isCompared));
    }

    private static bool AreEqual(IComplexProperty complex, object left, object right) => AreEqual(complex, left, right, isCompared: _ => true);

    private static bool AreEqual(IComplexProperty complex, object left, object right, Func<IPropertyBase, bool> isCompared)
    {
        var (lefts, rights) = (complex.GetObjects(left), complex.GetObjects(right));
        return lefts.Count == rights.Count && lefts.Zip(rights).All(pair =>
            complex.ComplexType.GetProperties().All(property => !isCompared(property) || AreEqual(property, pair.First, pair.Second))
            && complex.ComplexType.GetComplexProperties().All(inner => !isCompared(inner) || AreEqual(inner, pair.First, pair.Second, isCompared)));
    }

    private static bool AreEqual(IProperty property, object left, object right) =>
        property.IsShadowProperty() || ValueSnapshot.AreEqual(property, property.GetMemberValue(left), property.GetMemberValue(right));
}
