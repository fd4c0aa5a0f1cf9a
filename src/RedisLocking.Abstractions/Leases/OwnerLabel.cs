using RedisLocking.Names;

namespace RedisLocking.Leases;

/// <summary>Validates <see cref="LeaseOptions.Owner"/>.</summary>
internal static class OwnerLabel
{
    private const int MaxLength = 128;

    /// <summary>Returns the label if it is valid.</summary>
    /// <exception cref="ArgumentException">
    /// The label is empty or too long, or contains an invalid character. The message does not include the label.
    /// </exception>
    public static string Validate(string owner, string optionName)
    {
        if (owner.Length is 0 or > MaxLength)
            throw new ArgumentException($"{optionName} must be 1 to {MaxLength} characters; it has {owner.Length}.", optionName);
        if (owner.Any(char.IsControl))
            throw new ArgumentException($"{optionName} must not contain control characters.", optionName);
        if (Utf16.IndexOfLoneSurrogate(owner) >= 0)
            throw new ArgumentException($"{optionName} must be valid Unicode; it has an unpaired surrogate.", optionName);
        return owner;
    }
}
