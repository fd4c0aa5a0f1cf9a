using System.Diagnostics.CodeAnalysis;
using System.Text;
using RedisLocking.Names;

namespace RedisLocking;

/// <summary>
/// Represents the name of a lock: 1 to 1,024 bytes of UTF-8, compared ordinally. Every character is allowed and none has a special meaning,
/// so a name may contain text that a user typed.
/// </summary>
/// <remarks>
/// To build a name from multiple values, use <see cref="Format"/>, which ensures that <c>x:y</c> + <c>z</c> and <c>x</c> + <c>y:z</c>
/// produce different names.
/// </remarks>
public sealed partial class LockName : IEquatable<LockName>
{
    /// <summary>The maximum length of a name: 1,024 bytes of UTF-8.</summary>
    public const int MaxBytes = 1024;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Initializes a new instance of the <see cref="LockName"/> class. The value isn't trimmed, case-folded or escaped.</summary>
    /// <param name="value">The name, from 1 to 1,024 bytes of UTF-8.</param>
    /// <exception cref="ArgumentException"><paramref name="value"/> is empty or too long, or contains an unpaired surrogate.</exception>
    public LockName(string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        if (value.Length == 0)
            throw new ArgumentException("A lock name must not be empty. It must be 1 to 1,024 bytes of UTF-8.", nameof(value));

        var bytes = CountBytes(value);
        if (bytes > MaxBytes)
        {
            var excerpt = Printable.Escape(value, Printable.MaxExcerptLength);
            throw new ArgumentException($"A lock name must be 1 to 1,024 bytes of UTF-8; this one has {bytes}: '{excerpt}'.", nameof(value));
        }

        Value = value;
    }

    /// <summary>Gets the exact text of the name.</summary>
    public string Value { get; }

    /// <summary>Converts a string to a lock name. See <see cref="LockName(string)"/>.</summary>
    /// <exception cref="ArgumentException">See <see cref="LockName(string)"/>.</exception>
    [SuppressMessage("Usage", "CA2225", Justification = "The constructor is the named alternative to this conversion.")]
    public static implicit operator LockName(string value) => new(value);

    /// <summary>Determines whether two names are equal, using an ordinal comparison.</summary>
    public static bool operator ==(LockName? left, LockName? right) => left is null ? right is null : left.Equals(right);

    /// <summary>Determines whether two names are different.</summary>
    public static bool operator !=(LockName? left, LockName? right) => !(left == right);

    /// <inheritdoc/>
    public bool Equals(LockName? other) => other is not null && string.Equals(Value, other.Value, StringComparison.Ordinal);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as LockName);

    /// <inheritdoc/>
    public override int GetHashCode() => string.GetHashCode(Value, StringComparison.Ordinal);

    /// <summary>
    /// Returns the name for logs and messages, with control characters written as <c>\u000A</c>. The exact text is <see cref="Value"/>.
    /// </summary>
    public override string ToString() => Printable.Escape(Value);

    private static int CountBytes(string value)
    {
        try
        {
            return StrictUtf8.GetByteCount(value);
        }
        catch (EncoderFallbackException exception)
        {
            throw new ArgumentException(
                $"A lock name must be valid Unicode; it has an unpaired surrogate at index {exception.Index}.", nameof(value), exception);
        }
    }
}
