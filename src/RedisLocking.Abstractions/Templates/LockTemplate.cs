using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using RedisLocking.Templates;

namespace RedisLocking;

/// <summary>
/// Represents a pattern for lock names that contains placeholders for values, such as <c>register:{body:email|trim|lower}</c>. Instances are
/// immutable and thread-safe. Parse a template once, and format it for each request.
/// </summary>
/// <remarks>
/// <para>
/// A placeholder is <c>{source:path|modifier|modifier}</c> or <c>{path}</c>. The source consists of letters and digits
/// and ends at the first colon. The path ends at the first <c>|</c> or at the closing brace. To write a brace in the name
/// itself, double it: <c>{{</c>, <c>}}</c>.
/// </para>
/// <para>
/// Modifiers are applied from left to right: <c>lower</c> and <c>upper</c> (NFC, invariant culture), <c>trim</c> (removes
/// white space at both ends), <c>hash</c> (SHA-256 as 64 hexadecimal digits, so that a long value fits). To bound its cost,
/// NFC is skipped for a value that has more than 2,048 combining marks in runs of more than 30. Before these are applied,
/// <c>default:value</c> replaces a value that is missing or only white space.
/// </para>
/// <para>
/// Values are escaped as in <see cref="LockName.Format"/>, so different lists of values never produce the same name. For
/// this reason, one of <c>: / | , ; = &amp; # ?</c> must appear between two placeholders.
/// </para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class LockTemplate
{
    // The literal text before the first placeholder.
    private readonly string _prefix;
    private readonly LockPlaceholder[] _placeholders;

    // The literal text after each placeholder.
    private readonly string[] _suffixes;

    internal LockTemplate(string text, string prefix, LockPlaceholder[] placeholders, string[] suffixes)
    {
        Text = text;
        _prefix = prefix;
        _placeholders = placeholders;
        _suffixes = suffixes;
        Placeholders = Array.AsReadOnly(placeholders);
    }

    /// <summary>Gets the text of the template.</summary>
    public string Text { get; }

    /// <summary>Gets the placeholders in the order in which they appear in the template.</summary>
    public IReadOnlyList<LockPlaceholder> Placeholders { get; }

    /// <summary>Parses a template.</summary>
    /// <exception cref="FormatException">
    /// The template is empty or too long, a brace or a placeholder is not closed or is empty, a modifier is unknown, or
    /// two placeholders have no separator between them. The message quotes the template, gives the position, and describes
    /// what is allowed.
    /// </exception>
    public static LockTemplate Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var error = TemplateParser.Parse(text, out var template);
        if (error is not null)
            throw new FormatException(error);
        return template!;
    }

    /// <summary>Attempts to parse a template, and returns false if it's invalid. To get the reason, call <see cref="Parse"/>.</summary>
    public static bool TryParse([NotNullWhen(true)] string? text, [NotNullWhen(true)] out LockTemplate? template)
    {
        template = null;
        return text is not null && TemplateParser.Parse(text, out template) is null;
    }

    /// <summary>Returns <see cref="Text"/>.</summary>
    public override string ToString() => Text;
}
