using RedisLocking.Names;

namespace RedisLocking.Leases;

/// <summary>Validates <see cref="LeaseOptions.Owner"/>.</summary>
internal static class OwnerLabel
{
    private const int MaxLength = 128;

    /// <exception cref="ArgumentException">
    /// The label is empty or too long, or contains an invalid character. The message does not include the label.
    /// </exception>
    public static string Validate(string owner, string option)
    {
        if (owner.Length is 0 or > MaxLength)
            throw new ArgumentException($"{option} must be 1 to {MaxLength} characters; it has {owner.Length}.", option);
        if (owner.Any(char.IsControl))
            throw new ArgumentException($"{option} must not contain control characters.", option);
        if (Utf16.IndexOfLoneSurrogate(owner) >= 0)
            throw new ArgumentException($"{option} must be valid Unicode; it has an unpaired surrogate.", option);
        return owner;
    }
}
