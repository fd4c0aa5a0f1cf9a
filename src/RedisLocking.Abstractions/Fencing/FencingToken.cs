using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json.Serialization;

namespace RedisLocking;

/// <summary>
/// Represents a number that increases with every acquisition of a lock. Send it with each write, and have the resource reject any token
/// that is less than one it has already seen. This prevents a holder that was paused until its lease expired from overwriting newer data.
/// </summary>
/// <remarks>
/// The number is based on Unix time in microseconds, so it continues to increase even if the store loses its data. It's less than 2^53, so
/// JSON and JavaScript represent it exactly. Compare only tokens of the same lock, and don't interpret a token as a timestamp.
/// </remarks>
[JsonConverter(typeof(FencingTokenJsonConverter))]
public readonly record struct FencingToken : IComparable<FencingToken>, IComparable, ISpanFormattable, ISpanParsable<FencingToken>
{
    /// <summary>Initializes a new instance of the <see cref="FencingToken"/> struct.</summary>
    /// <param name="value">The numeric value, which must be at least 1.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="value"/> is below 1.</exception>
    public FencingToken(long value)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(value, 1);
        Value = value;
    }

    /// <summary>Gets the numeric value. It's 0 only for <c>default</c>, which is never issued and is less than every issued token.</summary>
    public long Value { get; }

    /// <summary>Determines whether the left token was issued before the right token.</summary>
    public static bool operator <(FencingToken left, FencingToken right) => left.Value < right.Value;

    /// <summary>Determines whether the left token was issued after the right token.</summary>
    public static bool operator >(FencingToken left, FencingToken right) => left.Value > right.Value;

    /// <summary>Determines whether the left token is less than or equal to the right token.</summary>
    public static bool operator <=(FencingToken left, FencingToken right) => left.Value <= right.Value;

    /// <summary>Determines whether the left token is greater than or equal to the right token.</summary>
    public static bool operator >=(FencingToken left, FencingToken right) => left.Value >= right.Value;

    /// <summary>Parses a string of decimal digits into a fencing token.</summary>
    /// <exception cref="FormatException"><paramref name="s"/> isn't a positive integer.</exception>
    public static FencingToken Parse(string s) => Parse(s, provider: null);

    /// <inheritdoc cref="Parse(string)"/>
    public static FencingToken Parse(string s, IFormatProvider? provider)
    {
        ArgumentNullException.ThrowIfNull(s);
        return Parse(s.AsSpan(), provider);
    }

    /// <inheritdoc cref="Parse(string)"/>
    public static FencingToken Parse(ReadOnlySpan<char> s, IFormatProvider? provider) =>
        TryParse(s, provider, out var token) ? token : throw new FormatException("A fencing token must be a positive integer in decimal digits.");

    /// <summary>Tries to parse a string of decimal digits into a fencing token, and returns false if it isn't a positive integer.</summary>
    public static bool TryParse([NotNullWhen(true)] string? s, IFormatProvider? provider, out FencingToken result) =>
        TryParse(s.AsSpan(), provider, out result);

    /// <inheritdoc cref="TryParse(string?, IFormatProvider?, out FencingToken)"/>
    public static bool TryParse(ReadOnlySpan<char> s, IFormatProvider? provider, out FencingToken result)
    {
        var parsed = long.TryParse(s, NumberStyles.None, CultureInfo.InvariantCulture, out var value) && value >= 1;
        result = parsed ? new FencingToken(value) : default;
        return parsed;
    }

    /// <inheritdoc/>
    public int CompareTo(FencingToken other) => Value.CompareTo(other.Value);

    /// <inheritdoc/>
    int IComparable.CompareTo(object? obj) => obj switch
    {
        null => 1,
        FencingToken other => CompareTo(other),
        _ => throw new ArgumentException("A fencing token can be compared only with another fencing token.", nameof(obj)),
    };

    /// <summary>Returns the value as a string of decimal digits.</summary>
    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);

    /// <inheritdoc/>
    public string ToString(string? format, IFormatProvider? formatProvider) => Value.ToString(format, CultureInfo.InvariantCulture);

    /// <inheritdoc/>
    public bool TryFormat(Span<char> destination, out int charsWritten, ReadOnlySpan<char> format, IFormatProvider? provider) =>
        Value.TryFormat(destination, out charsWritten, format, CultureInfo.InvariantCulture);
}
