using System.Globalization;

namespace RedisLocking.Cli.Values;

/// <summary>Formats durations for display and for the lock service.</summary>
internal static class DurationText
{
    private static readonly (string Unit, TimeSpan Length)[] Units =
    [
        ("ms", TimeSpan.FromMilliseconds(1)), ("s", TimeSpan.FromSeconds(1)), ("m", TimeSpan.FromMinutes(1)), ("h", TimeSpan.FromHours(1)),
    ];

    /// <summary>Rounds a duration up to milliseconds, and formats it as an integer with the largest possible unit.</summary>
    public static string Format(TimeSpan duration)
    {
        var milliseconds = (long)Math.Ceiling(duration.TotalMilliseconds);
        foreach (var (unit, length) in Units.Reverse())
        {
            var unitMilliseconds = (long)length.TotalMilliseconds;
            if (milliseconds >= unitMilliseconds && milliseconds % unitMilliseconds == 0)
                return string.Create(CultureInfo.InvariantCulture, $"{milliseconds / unitMilliseconds}{unit}");
        }
        return "0ms";
    }

    /// <summary>Formats a duration for display, rounded to about three digits.</summary>
    public static string FormatRounded(TimeSpan duration) => duration switch
    {
        { TotalMilliseconds: < 10 } => string.Create(CultureInfo.InvariantCulture, $"{duration.TotalMilliseconds:0.##} ms"),
        { TotalSeconds: < 1 } => string.Create(CultureInfo.InvariantCulture, $"{duration.TotalMilliseconds:0} ms"),
        { TotalSeconds: < 100 } => string.Create(CultureInfo.InvariantCulture, $"{duration.TotalSeconds:0.#} s"),
        { TotalMinutes: < 100 } => string.Create(CultureInfo.InvariantCulture, $"{duration.TotalMinutes:0.#} min"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{duration.TotalHours:0.#} h"),
    };
}
