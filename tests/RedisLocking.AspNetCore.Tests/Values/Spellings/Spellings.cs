using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>Generates different spellings of a few values of each type. Model binding determines which are valid and which are equal.</summary>
internal static class Spellings
{
    private static readonly Guid[] Ids = [new("5f0c1a52-3f0e-4f6b-9d8e-0a4b3a3a7c11"), new("5f0c1a52-3f0e-4f6b-9d8e-0a4b3a3a7c12")];

    /// <summary>The generators, keyed by the property name in <see cref="AllTypes"/>.</summary>
    public static readonly Dictionary<string, Func<Random, string>> ByType = new()
    {
        [nameof(AllTypes.Count)] = SpellInteger,
        [nameof(AllTypes.Large)] = SpellInteger,
        [nameof(AllTypes.Own)] = SpellInteger,
        [nameof(AllTypes.Text)] = random => random.Pick("7", "07", "a", "A", "true", "True"),
        [nameof(AllTypes.Price)] = SpellFraction,
        [nameof(AllTypes.Weight)] = SpellFraction,
        [nameof(AllTypes.Id)] = random => random.RandomizeCase(random.Pick(Ids).ToString(random.Pick("D", "D", "D", "N", "B", "P"))),
        [nameof(AllTypes.Weekday)] = random => random.Pick("Monday", "monday", "1", "01", "Friday", "FRIDAY", "5"),
        [nameof(AllTypes.Flag)] = random => random.RandomizeCase(random.Pick("true", "false", "True")),
        [nameof(AllTypes.Time)] = SpellTimestamp,
        [nameof(AllTypes.Instant)] = SpellTimestamp,
        [nameof(AllTypes.Day)] = random => random.Pick("2030-01-02", "2030-1-2", "2 Jan 2030", "2030-02-01", "1 February 2030"),
        [nameof(AllTypes.Hour)] = random => random.Pick("15:00", "15:00:00", "15:00:00.000", "3:00 PM", "03:00", "03:00:00"),
        [nameof(AllTypes.Length)] = random => random.Pick("01:00:00", "1:00", "0.01:00:00", "1.00:00:00", "1"),
    };

    private static T Pick<T>(this Random random, params T[] choices) => choices[random.Next(choices.Length)];

    private static string RandomizeCase(this Random random, string text) => random.Pick(text, text.ToUpperInvariant());

    private static string SpellInteger(Random random) => random.Pick("", "", "", "0", "00", "+", "-", "0x", "#") + random.Pick("0", "7", "10");

    private static string SpellFraction(Random random) =>
        random.Pick("", "", "0", "-") + random.Pick("0", "0.0", "1.5", "1.50", "15e-1", "1000", "1,000", "0.00001", "1e-5");

    private static string SpellTimestamp(Random random) =>
        random.Pick(
            "2030-01-02T03:00:00Z", "2030-01-02T03:00Z", "2030-01-02T03:00:00.000Z",
            "2030-01-02T04:00:00Z", "2030-01-02T04:00:00.0Z", "2030-01-02T03:00:00.001Z");
}

/// <summary>A model with one property for each type of value that the spelling tests bind.</summary>
public sealed class AllTypes
{
    public int? Count { get; set; }

    public long? Large { get; set; }

    public OrderId? Own { get; set; }

    public string? Text { get; set; }

    public decimal? Price { get; set; }

    public double? Weight { get; set; }

    public Guid? Id { get; set; }

    public DayOfWeek? Weekday { get; set; }

    public bool? Flag { get; set; }

    public DateTime? Time { get; set; }

    public DateTimeOffset? Instant { get; set; }

    public DateOnly? Day { get; set; }

    public TimeOnly? Hour { get; set; }

    public TimeSpan? Length { get; set; }

    /// <summary>Returns the value of the only property that is set, or null if none is set.</summary>
    public object? GetSingleValue() => typeof(AllTypes).GetProperties()
        .Select(property => property.GetValue(this))
        .SingleOrDefault(value => value is not null);
}

/// <summary>A custom identifier type.</summary>
public readonly record struct OrderId(int Value)
{
    public static bool TryParse([NotNullWhen(true)] string? text, out OrderId id)
    {
        var isValid = int.TryParse(text, CultureInfo.InvariantCulture, out var value);
        id = new OrderId(value);
        return isValid;
    }

    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}
