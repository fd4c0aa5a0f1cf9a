using System.Globalization;

namespace RedisLocking.Core.Text;

/// <summary>Specifies the format in which a <see cref="DurationSetting"/> was written.</summary>
internal enum DurationFormat
{
    /// <summary>Not a duration.</summary>
    Invalid,

    /// <summary>
    /// A number with a unit (<c>30s</c>), hours, minutes, and seconds (<c>00:00:30</c>), a value with explicit days (<c>1.00:00:00</c>), or a value that is
    /// zero or negative.
    /// </summary>
    Unambiguous,

    /// <summary>A number without a unit (<c>600</c>), which .NET parses as days.</summary>
    Days,

    /// <summary>Two fields (<c>0:30</c>), which .NET parses as hours and minutes.</summary>
    HoursMinutes,

    /// <summary>Three fields that start with a number above 23 (<c>24:00:00</c>), which .NET parses as days, hours, and minutes.</summary>
    DaysHoursMinutes,
}

/// <summary>Represents a duration from the configuration or the command line.</summary>
/// <param name="Format">The format of the string.</param>
/// <param name="Value">The duration. For an ambiguous format, this is the result of <see cref="TimeSpan.Parse(string)"/>.</param>
internal readonly record struct DurationSetting(DurationFormat Format, TimeSpan Value)
{
    /// <summary>Gets a value indicating whether the duration is unambiguous and within the range that <see cref="TypedDuration"/> returns.</summary>
    public bool IsExplicit => Format == DurationFormat.Unambiguous && Value >= TimeSpan.Zero && Value <= TypedDuration.MaxValue;

    /// <summary>Parses the formats of <see cref="TypedDuration"/> and <see cref="TimeSpan"/>.</summary>
    public static DurationSetting Parse(string text)
    {
        var trimmed = SettingValue.Unquote(text);
        if (TypedDuration.TryParse(trimmed, out var value))
            return new(DurationFormat.Unambiguous, value);
        if (!TimeSpan.TryParse(trimmed, CultureInfo.InvariantCulture, out value))
            return new(DurationFormat.Invalid, TimeSpan.Zero);

        var fields = trimmed.Split(':');
        var hasExplicitDays = fields[0].Contains('.');
        var format = fields.Length switch
        {
            _ when hasExplicitDays || value <= TimeSpan.Zero => DurationFormat.Unambiguous,
            1 => DurationFormat.Days,
            2 => DurationFormat.HoursMinutes,
            3 when value.Days > 0 => DurationFormat.DaysHoursMinutes,
            _ => DurationFormat.Unambiguous,
        };
        return new(format, value);
    }

    /// <summary>Describes how an ambiguous duration is read, and how to write it instead. The result follows the words "would be read as".</summary>
    public string DescribeAmbiguity()
    {
        // Assume that each field was meant in a smaller unit, so that the last field is in seconds.
        var intended = Format switch
        {
            DurationFormat.Days => TimeSpan.FromSeconds(Value.Days),
            DurationFormat.HoursMinutes => Value / TimeSpan.SecondsPerMinute,
            _ => new TimeSpan(hours: Value.Days, minutes: Value.Hours, seconds: Value.Minutes),
        };
        return $"{FormatWithWords(Value)}. If you mean {FormatWithWords(intended)}, write {FormatWithUnits(intended)}. Otherwise, write {Value:c}.";
    }

    private static string FormatWithWords(TimeSpan value)
    {
        (int Count, string Unit)[] parts = [(value.Days, "day"), (value.Hours, "hour"), (value.Minutes, "minute"), (value.Seconds, "second")];
        var words = parts
            .Where(part => part.Count > 0)
            .Select(part => part.Count == 1 ? $"1 {part.Unit}" : $"{part.Count} {part.Unit}s");
        return string.Join(' ', words);
    }

    private static string FormatWithUnits(TimeSpan value)
    {
        (int Count, string Unit)[] parts = [((int)value.TotalHours, "h"), (value.Minutes, "m"), (value.Seconds, "s")];
        return string.Concat(parts.Where(part => part.Count > 0).Select(part => $"{part.Count}{part.Unit}"));
    }
}
