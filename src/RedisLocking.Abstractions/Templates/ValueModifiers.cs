using System.Collections.Frozen;
using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.Templates;

/// <summary>Defines the modifiers that can follow a <c>|</c> in a placeholder. Each takes and returns valid Unicode.</summary>
internal static class ValueModifiers
{
    public const string DisplayNames = "lower, upper, trim, hash, default:value";

    /// <summary>The start of the modifier that replaces a missing value. That happens before the other modifiers are applied.</summary>
    public const string DefaultPrefix = "default:";

    private static readonly FrozenDictionary<string, Func<string, string>> ByName = new Dictionary<string, Func<string, string>>(StringComparer.Ordinal)
    {
        ["lower"] = ToLower,
        ["upper"] = ToUpper,
        ["trim"] = static value => value.Trim(),
        ["hash"] = ComputeHash,
    }.ToFrozenDictionary(StringComparer.Ordinal);

    public static Func<string, string>? Find(string name) => ByName.GetValueOrDefault(name);

    private static string ToLower(string value)
    {
        // Normalize again after the change of case: an H with a macron below is two characters in NFC, but its lower-case
        // letter is one.
        var composed = Normalization.Compose(value);
        var lower = Normalization.Compose(composed.ToLowerInvariant());

        // Convert through upper case, so that letters that StringComparison.OrdinalIgnoreCase treats as equal, such as σ and ς, produce the
        // same name.
        return Normalization.Compose(lower.ToUpperInvariant().ToLowerInvariant());
    }

    private static string ToUpper(string value) => Normalization.Compose(ToLower(value).ToUpperInvariant());

    private static string ComputeHash(string value) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(value)));
}
