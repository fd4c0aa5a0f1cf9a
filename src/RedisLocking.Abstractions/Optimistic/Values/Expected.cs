using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace RedisLocking.Optimistic;

/// <summary>
/// Represents the state that an entry must have before a change: a version, <see cref="Absent"/>, <see cref="Present"/>, or
/// <see cref="Any"/>.
/// </summary>
public readonly record struct Expected
{
    // An expectation is encoded as a number. Zero or more is an exact version, and these negative values represent the other states.
    private const long PresentValue = -1;
    private const long AnyValue = -2;

    // The encoded value is stored as its distance from AnyValue, so that default(Expected) is Any.
    private readonly long _offset;

    private Expected(long encodedValue) => _offset = encodedValue - AnyValue;

    /// <summary>Gets an expectation that any state meets, so the change is always made.</summary>
    public static Expected Any => default;

    /// <summary>Gets an expectation that the entry doesn't exist. This is equivalent to version 0.</summary>
    public static Expected Absent => new(0);

    /// <summary>Gets an expectation that the entry exists, with any version.</summary>
    public static Expected Present => new(PresentValue);

    /// <summary>
    /// Gets the required version, where 0 means that the entry must not exist. The value is null for <see cref="Present"/> and
    /// <see cref="Any"/>.
    /// </summary>
    public long? ExactVersion => EncodedValue >= 0 ? EncodedValue : null;

    private long EncodedValue => _offset + AnyValue;

    /// <summary>Creates an expectation that the entry has the specified version.</summary>
    /// <param name="version">The version of an entry that was read before. 0 means that the entry must not exist.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="version"/> is below 0 or above 2^53 − 1.</exception>
    public static Expected Version(long version)
    {
        if (version is < 0 or > StoreLimits.MaxNumber)
        {
            throw new ArgumentOutOfRangeException(
                nameof(version), version, "The expected version must be the version of an entry that was read, or 0 if the entry must not exist.");
        }

        return new Expected(version);
    }

    /// <summary>Converts a version to an expectation. See <see cref="Version"/>.</summary>
    [SuppressMessage("Usage", "CA2225", Justification = "Version is the named alternative to this conversion.")]
    public static implicit operator Expected(long version) => Version(version);

    /// <inheritdoc/>
    public override string ToString() => EncodedValue switch
    {
        AnyValue => "anything",
        PresentValue => "an entry",
        0 => "no entry",
        _ => string.Create(CultureInfo.InvariantCulture, $"version {EncodedValue}"),
    };

    /// <summary>Converts this state to a comparison. Returns null if every state is allowed.</summary>
    internal Comparison? ToComparison(string key) => EncodedValue switch
    {
        AnyValue => null,
        PresentValue => Compare.Exists(key),
        _ => Compare.Version(key).Equal(EncodedValue),
    };

    /// <summary>Determines whether an entry, or its absence, matches this state.</summary>
    internal bool IsMetBy(StoredEntry? entry) => EncodedValue switch
    {
        AnyValue => true,
        PresentValue => entry is not null,
        _ => EncodedValue == (entry?.Version ?? 0),
    };
}
