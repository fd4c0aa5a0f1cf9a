using System.ComponentModel;

namespace RedisLocking;

/// <summary>
/// A place in a <see cref="LockTemplate"/> where a value is inserted: <c>{body:user.email|trim|lower}</c>. The adapter
/// that supplies the values defines what the source and the path mean.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LockPlaceholder
{
    private readonly Func<string, string>[] _modifiers;

    internal LockPlaceholder(string text, string? source, string path, IReadOnlyList<string> modifiers, Func<string, string>[] functions)
    {
        Text = text;
        Source = source;
        Path = path;
        Modifiers = modifiers;
        _modifiers = functions;
    }

    /// <summary>The text before the first colon (<c>body</c>). Null if there is no colon.</summary>
    public string? Source { get; }

    /// <summary>The path of the value in its source: <c>user.email</c>. Never empty.</summary>
    public string Path { get; }

    /// <summary>The names of the modifiers, in the order in which they are applied.</summary>
    public IReadOnlyList<string> Modifiers { get; }

    /// <summary>The placeholder as it is written in the template, with its braces. Error messages use it.</summary>
    public string Text { get; }

    /// <summary><see cref="Text"/>.</summary>
    public override string ToString() => Text;

    internal string Apply(string value)
    {
        foreach (var modifier in _modifiers)
            value = modifier(value);
        return value;
    }
}
