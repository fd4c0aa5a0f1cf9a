using System.Globalization;
using Microsoft.Extensions.Configuration;
using RedisLocking.Core.Text;

namespace RedisLocking.Configuration;

/// <summary>
/// Finds options that were meant for the <c>RedisLocking</c> section but are outside it, such as <c>RedisLocks:Ttl</c> or the environment variable
/// <c>RedisLocking_Ttl</c>, which lacks the second underscore.
/// </summary>
internal static class MisplacedSettings
{
    private const string Section = RedisLockSection.DefaultName;

    // "RedisLock" is omitted, because applications often use that name for the settings of another library.
    private static readonly string[] SimilarSectionNames = ["RedisLocks", nameof(RedisLockOptions), $"{Section}Options"];

    /// <summary>Returns a warning for each misplaced setting whose value isn't in effect. The application might have bound such a section itself.</summary>
    public static IEnumerable<string> GetWarnings(IConfiguration configuration, RedisLockOptions options) =>
        from entry in configuration.GetChildren()
        from candidate in GetCandidates(entry)
        from definition in RedisLockSection.Definitions
        where definition.Name.Equals(candidate.OptionName, StringComparison.OrdinalIgnoreCase)
        where candidate.Setting.Value is { Length: > 0 } value && !IsInEffect(value, GetOptionValue(options, definition.Name))
        select $"{candidate.Setting.Path} is ignored, because AddRedisLocks reads the {Section} section. "
            + $"Rename it to {Section}:{definition.Name}, or to {Section}__{definition.Name} if it is an environment variable.";

    private static IEnumerable<(IConfigurationSection Setting, string OptionName)> GetCandidates(IConfigurationSection entry)
    {
        if (entry.Key.Equals(Section, StringComparison.OrdinalIgnoreCase))
            return [];

        // Two edits would also match unrelated sections, such as RedisLogging.
        var name = RemoveSeparators(entry.Key);
        var isSimilarSection = SimilarSectionNames.Contains(name, StringComparer.OrdinalIgnoreCase) || Spelling.IsWithinOneEdit(name, Section);
        if (isSimilarSection)
            return entry.GetChildren().Select(child => (child, RemoveSeparators(child.Key)));

        return name.StartsWith(Section, StringComparison.OrdinalIgnoreCase) ? [(entry, name[Section.Length..])] : [];
    }

    private static string RemoveSeparators(string key) => string.Concat(key.Where(char.IsLetterOrDigit));

    private static object? GetOptionValue(RedisLockOptions options, string name) => typeof(RedisLockOptions).GetProperty(name)!.GetValue(options);

    private static bool IsInEffect(string value, object? effectiveValue) => effectiveValue is TimeSpan duration
        ? DurationSetting.Parse(value).Value == duration
        : value.Equals(Convert.ToString(effectiveValue, CultureInfo.InvariantCulture), StringComparison.OrdinalIgnoreCase);
}
