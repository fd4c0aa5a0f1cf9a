namespace DocumentEditor.Documents;

/// <summary>Represents a stored document.</summary>
public sealed record Document(int Id, string Title, string Text, string? SavedBy)
{
    /// <summary>The maximum length of the text, in UTF-16 characters.</summary>
    public const int MaxLength = 100_000;

    /// <summary>Determines whether the text can be stored. PostgreSQL doesn't allow the character U+0000.</summary>
    public static bool IsValidText(string? text) => text is { Length: <= MaxLength } && !text.Contains('\0', StringComparison.Ordinal);

    /// <summary>Gets the documents that are created when the sample first starts.</summary>
    public static IReadOnlyList<Document> Examples { get; } =
    [
        new(1, "Opening speech", "Dear guests,\n\nit is a pleasure to see so many of you.", SavedBy: null),
        new(2, "Bread for Sunday", "500 g flour, 350 g water, 10 g salt, a little yeast.\n\nMix in the evening, bake in the morning.", SavedBy: null),
        new(3, "Minutes of the meeting", "Present: the whole team.\n\nDecided: nothing yet.", SavedBy: null),
    ];
}
