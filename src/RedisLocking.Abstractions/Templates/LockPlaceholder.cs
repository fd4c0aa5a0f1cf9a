using System.ComponentModel;

namespace RedisLocking;

/// <summary>
/// Represents a position in a <see cref="LockTemplate"/> where a value is inserted, such as <c>{body:user.email|trim|lower}</c>. The adapter that
/// supplies the values defines the meaning of the source and the path.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LockPlaceholder
{
    private readonly Func<string, string>[] _modifiers;

    internal LockPlaceholder(
        string text, string? source, string path, IReadOnlyList<string> modifiers, Func<string, string>[] modifierFunctions, string? defaultValue)
    {
        Text = text;
        Source = source;
        Path = path;
        Modifiers = modifiers;
        DefaultValue = defaultValue;
        _modifiers = modifierFunctions;
    }

    /// <summary>Gets the text before the first colon, such as <c>body</c>, or null if there's no colon.</summary>
    public string? Source { get; }

    /// <summary>Gets the path of the value within its source, such as <c>user.email</c>. The path is never empty.</summary>
    public string Path { get; }

    /// <summary>Gets the modifiers as they're written, such as <c>trim</c> or <c>default:main</c>.</summary>
    public IReadOnlyList<string> Modifiers { get; }

    /// <summary>Gets the text that replaces a missing value, such as <c>main</c> for <c>{header:X-Tenant|default:main}</c>, or null.</summary>
    public string? DefaultValue { get; }

    /// <summary>Gets the placeholder as it's written in the template, including its braces.</summary>
    public string Text { get; }

    /// <summary>Returns <see cref="Text"/>.</summary>
    public override string ToString() => Text;

    internal string Apply(string value)
    {
        foreach (var modifier in _modifiers)
            value = modifier(value);
        return value;
    }
}
