using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EfCoreSuites.Generated;

/// <summary>Generates the values for random changes.</summary>
internal static class RandomValues
{
    /// <summary>Returns a random item, or null if there are none.</summary>
    public static T? Pick<T>(this Random random, IEnumerable<T> items)
        where T : class
    {
        var candidates = items.ToList();
        return candidates.Count == 0 ? null : candidates[random.Next(candidates.Count)];
    }

    public static bool IsOneIn(this Random random, int count) => random.Next(count) == 0;

    /// <summary>Returns whether a property can be changed without changing an identity or a relationship.</summary>
    public static bool IsPlainColumn(this IProperty property)
    {
        var isStructural = property.IsKey() || property.IsForeignKey() || property == property.DeclaringType.FindDiscriminatorProperty();
        return !isStructural && property.GetAfterSaveBehavior() == PropertySaveBehavior.Save;
    }

    public static Type GetValueType(this IProperty property) => Nullable.GetUnderlyingType(property.ClrType) ?? property.ClrType;

    /// <summary>Returns a value for a property, or null if its type isn't supported.</summary>
    public static object? NextValue(this Random random, IProperty property) => property.GetValueType() switch
    {
        { IsEnum: true } type => random.Pick(Enum.GetValues(type).Cast<object>()),
        var type when type == typeof(string) => $"v{random.Next(10_000)}",
        var type when type == typeof(bool) => random.IsOneIn(2),
        var type when type == typeof(DateTime) => new DateTime(2001, 1, 1).AddDays(random.Next(1000)),
        var type when type == typeof(Guid) => new Guid(random.Next(), 0, 0, new byte[8]),
        var type when type == typeof(byte[]) => new byte[] { 9, (byte)random.Next(200) },
        var type when type == typeof(List<int>) => new List<int> { 9, random.Next(200) },
        var type when IsNumber(type) => Convert.ChangeType(random.Next(20, 120), type),
        _ => null,
    };

    private static bool IsNumber(Type type) => Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.Decimal;
}
