using System.Buffers;
using System.Globalization;

namespace RedisLocking.Core.Text;

/// <summary>Parses human-readable durations, such as <c>250ms</c>, <c>1.5s</c>, <c>30 s</c>, <c>5min</c> and <c>1h30m</c>.</summary>
internal static class TypedDuration
{
    /// <summary>A description of the allowed format, for use in error messages.</summary>
    public const string FormatDescription = "a number and a unit, such as \"250ms\", \"30s\", \"5m\" or \"24h\"";

    private static readonly SearchValues<char> NumberCharacters = SearchValues.Create("0123456789.");
    private static readonly SearchValues<char> UnitTerminators = SearchValues.Create(" 0123456789.");

    // This limit is longer than any wait or TTL, but small enough that adding a few durations can't overflow.
    public static readonly TimeSpan MaxValue = TimeSpan.FromDays(1000);

    private static readonly (string Name, TimeSpan Length)[] Units =
    [
        ("h", TimeSpan.FromHours(1)),
        ("min", TimeSpan.FromMinutes(1)),
        ("m", TimeSpan.FromMinutes(1)),
        ("sec", TimeSpan.FromSeconds(1)),
        ("s", TimeSpan.FromSeconds(1)),
        ("ms", TimeSpan.FromMilliseconds(1)),
    ];

    /// <summary>
    /// Parses a duration. 0 needs no unit. Only the last number may have a fraction, and each unit must be smaller than
    /// the one before. Durations above 1,000 days are reduced to 1,000 days.
    /// </summary>
    public static bool TryParse(ReadOnlySpan<char> text, out TimeSpan duration)
    {
        duration = TimeSpan.Zero;
        var rest = text.Trim();
        if (rest is "0")
            return true;
        var previousUnit = TimeSpan.MaxValue;
        var sum = TimeSpan.Zero;
        do
        {
            var end = rest.IndexOfAnyExcept(NumberCharacters);
            if (end <= 0 || !decimal.TryParse(rest[..end], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number))
                return false;
            rest = rest[end..].TrimStart();
            var parsedUnit = ReadUnit(ref rest);
            if (parsedUnit is not { } unit)
                return false;
            var hasMisplacedFraction = !rest.IsEmpty && !decimal.IsInteger(number);
            if (unit >= previousUnit || hasMisplacedFraction)
                return false;
            sum += MultiplyUpToMaxValue(unit, number);
            previousUnit = unit;
        }
        while (!rest.IsEmpty);

        duration = sum < MaxValue ? sum : MaxValue;
        return true;
    }

    private static TimeSpan MultiplyUpToMaxValue(TimeSpan unit, decimal number)
    {
        var maxNumber = MaxValue.Ticks / unit.Ticks;
        return number < maxNumber ? TimeSpan.FromTicks((long)(number * unit.Ticks)) : MaxValue;
    }

    /// <summary>
    /// Removes the unit from the start of <paramref name="text"/>, and returns its length, or null if it's unknown. For example,
    /// <c>h30m</c> returns one hour and leaves <c>30m</c>.
    /// </summary>
    private static TimeSpan? ReadUnit(ref ReadOnlySpan<char> text)
    {
        var end = text.IndexOfAny(UnitTerminators);
        var name = end < 0 ? text : text[..end];
        text = text[name.Length..].TrimStart();
        foreach (var (unit, length) in Units)
        {
            if (name.Equals(unit, StringComparison.OrdinalIgnoreCase))
                return length;
        }

        return null;
    }
}
