using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace UserRegistration.Users;

/// <summary>
/// Represents a user name in its original and normalized forms. The lock, the lookup and the store must all use the same normalization, or two
/// spellings of one name would have different locks.
/// </summary>
public sealed class UserName
{
    /// <summary>The maximum length in Unicode scalar values. A name of this length always fits in a lock name.</summary>
    public const int MaxLength = 200;

    private UserName(string typed, string normalized)
    {
        Typed = typed;
        Normalized = normalized;
    }

    /// <summary>Gets the name as it was entered, without leading and trailing white space.</summary>
    public string Typed { get; }

    /// <summary>
    /// Gets the name in Unicode normalization form C, converted to uppercase and then to lowercase. Names that are equal under
    /// <see cref="StringComparison.OrdinalIgnoreCase"/> therefore have the same value, as with the lock template's <c>lower</c> modifier.
    /// </summary>
    public string Normalized { get; }

    /// <exception cref="FormatException"><paramref name="text"/> isn't a valid user name.</exception>
    public static UserName Parse(string text) => TryParse(text, out var name) ? name : throw new FormatException("The text is not a valid user name.");

    public static bool TryParse(string? text, [NotNullWhen(true)] out UserName? name)
    {
        var typed = text?.Trim();
        var normalized = typed?.Normalize(NormalizationForm.FormC).ToUpperInvariant().ToLowerInvariant().Normalize(NormalizationForm.FormC);
        var isValid = normalized?.EnumerateRunes().Count() is >= 1 and <= MaxLength && !normalized.Any(IsForbidden);
        name = isValid ? new UserName(typed!, normalized!) : null;
        return name is not null;
    }

    // These characters aren't allowed in a lock name's placeholder values.
    private static bool IsForbidden(char character) => char.IsControl(character) || character is '{' or '}';
}
