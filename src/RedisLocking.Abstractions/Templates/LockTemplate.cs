using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using RedisLocking.Templates;

namespace RedisLocking;

/// <summary>
/// The pattern of a lock's name, with placeholders for values: <c>register:{body:email|trim|lower}</c>. Immutable and
/// safe to share. Parse it once and format it for every request.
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
/// NFC is skipped for a value that has more than 2,048 combining marks in runs of more than 30.
/// </para>
/// <para>
/// Values are escaped as in <see cref="LockName.Format"/>, so different lists of values never produce the same name. For
/// this reason, one of <c>: / | , ; = &amp; # ?</c> must stand between two placeholders.
/// </para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class LockTemplate
{
    private readonly string _start;
    private readonly LockPlaceholder[] _placeholders;
    private readonly string[] _after;

    internal LockTemplate(string text, string start, LockPlaceholder[] placeholders, string[] after)
    {
        Text = text;
        _start = start;
        _placeholders = placeholders;
        _after = after;
        Placeholders = Array.AsReadOnly(placeholders);
    }

    /// <summary>The text of the template.</summary>
    public string Text { get; }

    /// <summary>The placeholders in the order of the template. Each needs one value.</summary>
    public IReadOnlyList<LockPlaceholder> Placeholders { get; }

    /// <summary>Parses a template.</summary>
    /// <exception cref="FormatException">
    /// The template is empty or too long, a brace or a placeholder is not closed or is empty, a modifier is unknown, or
    /// two placeholders have no separator between them. The message quotes the template, gives the position, and says
    /// what is allowed.
    /// </exception>
    public static LockTemplate Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return TemplateParser.Parse(text, out var template) is { } mistake ? throw new FormatException(mistake) : template!;
    }

    /// <summary>Parses a template. Returns false if it is invalid. <see cref="Parse"/> says why it is invalid.</summary>
    public static bool TryParse([NotNullWhen(true)] string? text, [NotNullWhen(true)] out LockTemplate? template)
    {
        template = null;
        return text is not null && TemplateParser.Parse(text, out template) is null;
    }

    /// <summary><see cref="Text"/>.</summary>
    public override string ToString() => Text;
}
