using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;

namespace RedisLocking;

/// <summary>
/// Represents the secret that identifies a detached lease in any process. <see cref="ILockLease.DetachAsync"/> creates it, and
/// <see cref="ILockProvider.Attach"/> accepts it. Anyone who has the handle controls the lease, so give it only to the lease's owner, and
/// never log it.
/// </summary>
/// <remarks>
/// The handle contains 128 random bits that are never written to a store or a log. It also contains the lock name, the owner label and the
/// fencing token, which can be read by decoding the handle. If any of these values is altered, the handle no longer matches a lease.
/// </remarks>
[JsonConverter(typeof(LeaseHandleJsonConverter))]
public sealed class LeaseHandle : IEquatable<LeaseHandle>, IParsable<LeaseHandle>
{
    /// <summary>The maximum length of a handle: 4,194,304 characters. This is enough for a thousand locks with long names.</summary>
    public const int MaxLength = 4 * 1024 * 1024;

    private static readonly SearchValues<char> AllowedCharacters = SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_");

    /// <summary>Initializes a new instance of the <see cref="LeaseHandle"/> class from a string, without checking whether the lease exists.</summary>
    /// <param name="value">A string that was returned by <see cref="Value"/>. It consists of letters, digits, <c>-</c> and <c>_</c>.</param>
    /// <exception cref="ArgumentException"><paramref name="value"/> is empty or too long, or contains an invalid character.</exception>
    public LeaseHandle(string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        if (!IsValid(value))
        {
            throw new ArgumentException(
                $"A lease handle must consist of 1 to 4,194,304 letters, digits, '-' and '_'. This string of {value.Length} characters is not a valid handle.",
                nameof(value));
        }

        Value = value;
    }

    /// <summary>Gets the secret string, which can be used in a URL, form field, cookie or header without escaping.</summary>
    public string Value { get; }

    /// <summary>Determines whether two handles are equal.</summary>
    public static bool operator ==(LeaseHandle? left, LeaseHandle? right) => left is null ? right is null : left.Equals(right);

    /// <summary>Determines whether two handles are different.</summary>
    public static bool operator !=(LeaseHandle? left, LeaseHandle? right) => !(left == right);

    /// <summary>Parses a string into a handle. This method supports model binding.</summary>
    /// <exception cref="FormatException">The string isn't a valid handle.</exception>
    public static LeaseHandle Parse(string s, IFormatProvider? provider) =>
        TryParse(s, provider, out var handle) ? handle : throw new FormatException("The string is not a valid lease handle.");

    /// <summary>Tries to parse a string into a handle, and returns false if the string isn't valid. This method supports model binding.</summary>
    public static bool TryParse([NotNullWhen(true)] string? s, IFormatProvider? provider, [MaybeNullWhen(false)] out LeaseHandle result)
    {
        result = s is not null && IsValid(s) ? new LeaseHandle(s) : null;
        return result is not null;
    }

    /// <inheritdoc/>
    public bool Equals(LeaseHandle? other) => other is not null && string.Equals(Value, other.Value, StringComparison.Ordinal);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as LeaseHandle);

    /// <inheritdoc/>
    public override int GetHashCode() => string.GetHashCode(Value, StringComparison.Ordinal);

    /// <summary>
    /// Returns the name of this type instead of the secret, so that logging a handle is harmless. To get the secret, use
    /// <see cref="Value"/>.
    /// </summary>
    public override string ToString() => nameof(LeaseHandle);

    private static bool IsValid(string value) => value.Length is > 0 and <= MaxLength && !value.AsSpan().ContainsAnyExcept(AllowedCharacters);
}
