namespace RedisLocking.Core.Requests.Policies;

/// <summary>Defines the sources of placeholders. The analyzers link this file, so they accept the same sources as the application.</summary>
internal static class PlaceholderSources
{
    private static readonly Definition[] Definitions =
    [
        new("route", PlaceholderSource.Route, isAvailableToMessages: false),
        new("query", PlaceholderSource.Query, isAvailableToMessages: false),
        new("header", PlaceholderSource.Header, isAvailableToMessages: false),
        new("cookie", PlaceholderSource.Cookie, isAvailableToMessages: true),
        new("claim", PlaceholderSource.Claim, isAvailableToMessages: true),
        new("value", PlaceholderSource.Value, isAvailableToMessages: true),
        new("form", PlaceholderSource.Form, isAvailableToMessages: false),
        new("body", PlaceholderSource.Body, isAvailableToMessages: false),
    ];

    public static IReadOnlyList<string> Names { get; } = [.. Definitions.Select(static definition => definition.Name)];

    /// <summary>Formats the names of all sources for an error message.</summary>
    public static string FormatNames() => FormatList(Names);

    /// <summary>Formats the names of the sources that messages can use for an error message.</summary>
    public static string FormatMessageSourceNames() =>
        FormatList([.. Names.Where(IsAvailableToMessages).OrderBy(static name => name, StringComparer.Ordinal)]);

    /// <summary>Returns the source with the specified name, or null if the name is null or unknown.</summary>
    public static PlaceholderSource? Find(string? name) => FindDefinition(name)?.Source;

    /// <summary>
    /// Determines whether a message can read the source from the HTTP request during which it's sent. Model binding doesn't affect these sources.
    /// </summary>
    public static bool IsAvailableToMessages(string? name) => FindDefinition(name) is { IsAvailableToMessages: true };

    private static Definition? FindDefinition(string? name) =>
        Array.Find(Definitions, definition => string.Equals(definition.Name, name, StringComparison.Ordinal));

    private static string FormatList(IReadOnlyList<string> names) => $"{string.Join(", ", names.Take(names.Count - 1))} and {names[names.Count - 1]}";

    private sealed class Definition(string name, PlaceholderSource source, bool isAvailableToMessages)
    {
        public string Name => name;

        public PlaceholderSource Source => source;

        public bool IsAvailableToMessages => isAvailableToMessages;
    }
}
