using System.Globalization;
using System.Text.Json;

namespace RedisLocking.Repository.Tests.Reference;

/// <summary>Formats the types and values of options for the reference.</summary>
internal static class OptionValues
{
    private static readonly Dictionary<Type, string> Keywords = new()
    {
        [typeof(bool)] = "bool",
        [typeof(int)] = "int",
        [typeof(object)] = "object",
        [typeof(string)] = "string",
        [typeof(string[])] = "string[]",
    };

    public static string Format(object? value) => value switch
    {
        null => "`null`",
        bool flag => flag ? "`true`" : "`false`",
        int number => number.ToString("N0", CultureInfo.InvariantCulture),
        TimeSpan time => FormatDuration(time),
        string or Enum => $"`{value}`",
        IEnumerable<string> items => items.Any() ? string.Join(", ", items.Select(Format)) : "Empty",
        Delegate or JsonSerializerOptions => "See the description",
        _ when OptionCatalog.Types.Contains(value.GetType()) => $"[Defaults](#{value.GetType().Name.ToLowerInvariant()})",
        _ => throw new NotSupportedException($"No format is defined for {value.GetType().Name}."),
    };

    public static string FormatType(Type type)
    {
        if (Nullable.GetUnderlyingType(type) is { } underlying)
            return $"{FormatType(underlying)}?";
        if (type.IsGenericType)
            return $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(FormatType))}>";
        return Keywords.GetValueOrDefault(type, type.Name);
    }

    private static string FormatDuration(TimeSpan time) => time.TotalMilliseconds switch
    {
        Timeout.Infinite => "Infinite",
        0 => "0",
        < 1000 => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds} ms"),
        < 3_600_000 => string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds} s"),
        <= 86_400_000 => string.Create(CultureInfo.InvariantCulture, $"{time.TotalHours} h"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{time.TotalDays} days"),
    };
}
