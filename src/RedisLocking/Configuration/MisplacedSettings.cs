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

    /// <summary>Returns an error for each misplaced setting whose value isn't in effect.</summary>
    public static IEnumerable<string> FindErrors(IConfiguration configuration, RedisLockOptions options)
    {
        foreach (var (setting, candidateName) in configuration.GetChildren().SelectMany(GetCandidates))
        {
            var optionName = FindOptionName(candidateName);
            if (optionName is null || setting.Value is not { Length: > 0 } value)
                continue;

            // If the option already has this value, the application might have bound the section itself.
            if (IsInEffect(value, GetOptionValue(options, optionName)))
                continue;

            yield return $"{setting.Path} would be ignored, because AddRedisLocks reads the {Section} section. "
                + $"Rename it to {Section}:{optionName}, or to {Section}__{optionName} if it is an environment variable.";
        }
    }

    private static string? FindOptionName(string candidateName) =>
        RedisLockSection.Definitions.FirstOrDefault(definition => definition.Name.Equals(candidateName, StringComparison.OrdinalIgnoreCase))?.Name;

    /// <summary>Returns the settings in a top-level entry that might be meant for the section, each with the option name that its key suggests.</summary>
    private static IEnumerable<(IConfigurationSection Setting, string OptionName)> GetCandidates(IConfigurationSection entry)
    {
        if (entry.Key.Equals(Section, StringComparison.OrdinalIgnoreCase))
            return [];

        // Allow only one typo, because two would also match unrelated sections, such as RedisLogging.
        var name = RemoveSeparators(entry.Key);
        var isSimilarSection = SimilarSectionNames.Contains(name, StringComparer.OrdinalIgnoreCase) || Spelling.IsWithinOneEdit(name, Section);
        if (isSimilarSection)
            return entry.GetChildren().Select(child => (child, RemoveSeparators(child.Key)));

        if (!name.StartsWith(Section, StringComparison.OrdinalIgnoreCase))
            return [];

        // In a key such as RedisLocking_Ttl, the option name follows the section name.
        var optionName = name[Section.Length..];
        return [(entry, optionName)];
    }

    private static string RemoveSeparators(string key) => string.Concat(key.Where(char.IsLetterOrDigit));

    private static object? GetOptionValue(RedisLockOptions options, string name) => typeof(RedisLockOptions).GetProperty(name)!.GetValue(options);

    private static bool IsInEffect(string value, object? effectiveValue) => effectiveValue is TimeSpan duration
        ? DurationSetting.Parse(value).Value == duration
        : value.Equals(Convert.ToString(effectiveValue, CultureInfo.InvariantCulture), StringComparison.OrdinalIgnoreCase);
}
