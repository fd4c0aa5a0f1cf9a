using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using RedisLocking.Repository.Tests.Compatibility;
using RedisLocking.TestSupport;

namespace RedisLocking.Repository.Tests.Reference;

/// <summary>Generates a table of the warnings and errors in each log category. The messages come from the code, and the remedies from a data file.</summary>
internal static partial class LogEventsPage
{
    public const string Path = "docs/reference/log-events.md";
    public const string DataFile = "tests/RedisLocking.Repository.Tests/Reference/log-remedies.txt";
    private const string RemedyIsInMessage = "-";

    // The text before the first heading describes the file's format.
    private static readonly string[] Sections = RepositoryRoot.Read(DataFile).Split("\n## ")[1..];

    /// <summary>Gets the warnings and errors, keyed by ID and name. An event whose level is chosen at run time has the level None, and is included.</summary>
    public static ILookup<string, LogEvent> Events { get; } =
        LogEvent.All.Where(logEvent => logEvent.Level >= LogLevel.Warning).ToLookup(logEvent => $"{logEvent.Id} {logEvent.Name}");

    public static IEnumerable<string> EventsWithRemedy =>
        Sections.SelectMany(section => Entry().Matches(section)).Select(entry => entry.Groups["event"].Value);

    public static IEnumerable<string> Generate() => Sections.SelectMany(GenerateSection);

    private static string[] GenerateSection(string section)
    {
        var entries = Entry().Matches(section);
        var headingAndIntroduction = section[..entries[0].Index].TrimEnd();
        var rows =
            from entry in entries
            from logEvent in Events[entry.Groups["event"].Value]
            select CreateRow(logEvent, entry.Groups["remedy"].Value);

        return [$"## {headingAndIntroduction}", GeneratedPage.Table(["ID", "Message", "Remedy"], rows)];
    }

    private static string[] CreateRow(LogEvent logEvent, string remedy)
    {
        var isOnlyPlaceholder = Placeholder().Replace(logEvent.Message, "").Length == 0;
        if (isOnlyPlaceholder)
            return CreateRowWithDescription(logEvent, remedy);

        var (firstSentence, remainder) = Sentences.SplitFirst(FormatMessage(logEvent));
        if (remedy != RemedyIsInMessage)
            return [FormatId(logEvent), firstSentence, remedy];

        remainder.ShouldNotBeEmpty($"The message of {logEvent.Name} has only one sentence. Add a remedy to {DataFile}.");
        return [FormatId(logEvent), firstSentence, remainder];
    }

    private static string[] CreateRowWithDescription(LogEvent logEvent, string descriptionAndRemedy)
    {
        var parts = descriptionAndRemedy.Split(" | ");
        parts.Length.ShouldBe(2, $"The message of {logEvent.Name} is only a placeholder. Add a description to {DataFile}.");
        return [FormatId(logEvent), $"*{parts[0]}*", parts[1]];
    }

    private static string FormatId(LogEvent logEvent) => logEvent.Level is LogLevel.Error or LogLevel.Critical ? $"{logEvent.Id} (error)" : $"{logEvent.Id}";

    // Markdown would interpret the type argument in "AddFence<TContext>" as an HTML tag.
    private static string FormatMessage(LogEvent logEvent) => Placeholder().Replace(logEvent.Message, "{${name}}").Replace("<", @"\<");

    [GeneratedRegex(@"^(?<event>\d+ \w+): (?<remedy>.+)$", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Entry();

    [GeneratedRegex(@"\{(?<name>\w+)(:[^}]+)?\}", RegexOptions.ExplicitCapture)]
    private static partial Regex Placeholder();
}
