namespace RedisLocking.Core.Requests.Policies;

/// <summary>Represents the value of a placeholder: a single value, a list, or nothing.</summary>
/// <param name="Text">The canonical text, as <see cref="ValueText"/> formats it, or null if the request has no single value.</param>
internal readonly record struct PlaceholderValue(string? Text)
{
    /// <summary>Gets the text at the placeholder's source if model binding prefers a different value from another source, or null.</summary>
    public string? OverriddenText { get; init; }

    /// <summary>Gets the list that the placeholder refers to or passes through, or null.</summary>
    public ValueList? List { get; init; }

    /// <summary>Gets the exception that prevented reading the value, or null if the value is known or wasn't sent.</summary>
    public Exception? ReadFailure { get; init; }

    /// <summary>Gets a value indicating whether model binding might still provide the value.</summary>
    public bool AwaitsBinding { get; init; }

    public bool IsMissing => List is null && string.IsNullOrWhiteSpace(Text);

    /// <summary>Gets a value indicating whether the request is known to have no value, so that a default can replace it.</summary>
    public bool IsAbsent => IsMissing && ReadFailure is null && !AwaitsBinding;

    /// <summary>Gets a value indicating whether this is a single value, or a list with an element that isn't missing.</summary>
    public bool HasContent => List is null ? !IsMissing : List.Elements.Any(static element => element.HasContent);

    public static PlaceholderValue FromList(string path, IEnumerable<PlaceholderValue> elements) => new(Text: null) { List = new ValueList(path, elements) };

    public static PlaceholderValue Unreadable(Exception failure) => new(Text: null) { ReadFailure = failure };
}

/// <summary>Represents a list in a request, as one placeholder reads it.</summary>
/// <param name="Path">The location of the list. It's equal for all placeholders that pass through the same list.</param>
/// <param name="Elements">The placeholder's value for each element, even if it's missing. The sequence is lazy, and can contain nested lists.</param>
internal sealed record ValueList(string Path, IEnumerable<PlaceholderValue> Elements);
