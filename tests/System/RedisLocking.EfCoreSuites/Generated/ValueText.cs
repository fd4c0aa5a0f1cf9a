using System.Collections;
using System.Globalization;
using Microsoft.EntityFrameworkCore.ChangeTracking.Internal;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EfCoreSuites.Generated;

/// <summary>Formats values so that two of them have the same text if they're equal for the database.</summary>
internal static class ValueText
{
    public static string Format(InternalEntityEntry entry, IProperty property) =>
        entry.HasTemporaryValue(property) ? "temporary" : Format(property, entry[property]);

    public static string Format(IProperty property, object? value)
    {
        var converter = property.GetTypeMapping().Converter;
        return Format(value is null || converter is null ? value : converter.ConvertToProvider(value));
    }

    public static string Format(object? value) => value switch
    {
        null or DBNull => "null",
        string text => text,
        byte[] bytes => Convert.ToHexString(bytes),
        DateTime time => time.Ticks.ToString(CultureInfo.InvariantCulture),

        // This format omits trailing zeros, which SQLite adds.
        decimal number => number.ToString("G29", CultureInfo.InvariantCulture),
        IEnumerable items => $"[{string.Join(',', items.Cast<object?>().Select(Format))}]",
        _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
    };
}
