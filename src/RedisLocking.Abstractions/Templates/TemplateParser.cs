using System.Text;
using RedisLocking.Names;

namespace RedisLocking.Templates;

/// <summary>Parses a template from left to right and stops at the first error.</summary>
internal sealed class TemplateParser
{
    private const int MaxQuotedLength = 256;

    private readonly string _text;
    private readonly StringBuilder _currentLiteral = new();
    private readonly List<string> _literals = [];
    private readonly List<LockPlaceholder> _placeholders = [];
    private int _position;

    private TemplateParser(string text) => _text = text;

    /// <summary>Returns null if the template is valid. Otherwise, returns an error message that quotes the template.</summary>
    public static string? Parse(string text, out LockTemplate? template)
    {
        var parser = new TemplateParser(text);
        var error = parser.ReadTemplate();
        template = error is null ? parser.Build() : null;
        return error is null ? null : $"The lock template '{Printable.Escape(text, MaxQuotedLength)}' {error}";
    }

    private LockTemplate Build() => new(_text, _literals[0], [.. _placeholders], [.. _literals.Skip(1)]);

    // Each parsing step returns null on success. Otherwise, it returns the error as the end of a sentence about the template.
    private string? ReadTemplate()
    {
        if (_text.Length == 0)
            return "is empty. Specify text with placeholders, such as 'order:{id}'.";

        var surrogateIndex = Utf16.IndexOfLoneSurrogate(_text);
        if (surrogateIndex >= 0)
            return $"is not valid Unicode: it has an unpaired surrogate at index {surrogateIndex}.";

        while (_position < _text.Length)
        {
            var error = ReadNext();
            if (error is not null)
                return error;
        }

        EndLiteral();
        return _literals.Sum(Encoding.UTF8.GetByteCount) > LockName.MaxBytes
            ? $"is too long: its literal text has more than the {LockName.MaxBytes} bytes that are allowed in a lock name."
            : null;
    }

    private string? ReadNext()
    {
        var character = _text[_position];
        if (character is not ('{' or '}'))
        {
            _currentLiteral.Append(character);
            _position++;
            return null;
        }

        var isEscapedBrace = _position + 1 < _text.Length && _text[_position + 1] == character;
        if (isEscapedBrace)
        {
            _currentLiteral.Append(character);
            _position += 2;
            return null;
        }

        if (character == '}')
            return $"has a '}}' at index {_position} without a matching '{{'; write '}}}}' for a literal brace.";
        return ReadPlaceholder();
    }

    private string? ReadPlaceholder()
    {
        var openIndex = _position;
        var nextBraceOffset = _text.AsSpan(openIndex + 1).IndexOfAny('{', '}');
        var closeIndex = openIndex + 1 + nextBraceOffset;
        if (nextBraceOffset < 0 || _text[closeIndex] == '{')
            return $"has a '{{' at index {openIndex} that is not closed; write '{{{{' for a literal brace.";

        EndLiteral();
        if (_placeholders.Count > 0 && !NameValue.HasSeparator(_literals[^1]))
        {
            return $"has no separator before the placeholder at index {openIndex}, so different values could produce the same name; "
                + $"put one of {NameValue.SeparatorDisplayList} between {_placeholders[^1]} and it.";
        }

        _position = closeIndex + 1;
        return AddPlaceholder(openIndex, _text[openIndex..(closeIndex + 1)]);
    }

    // Parses text such as "{body:email|trim|lower}" into the source "body", the path "email", and the modifiers "trim" and "lower".
    private string? AddPlaceholder(int openIndex, string text)
    {
        var parts = text[1..^1].Split('|');
        var sourceAndPath = parts[0];
        var colonIndex = sourceAndPath.IndexOf(':', StringComparison.Ordinal);
        var source = colonIndex < 0 ? null : sourceAndPath[..colonIndex];
        var path = colonIndex < 0 ? sourceAndPath : sourceAndPath[(colonIndex + 1)..];
        if (IsEmptyOrPadded(path))
            return $"has the placeholder {text} at index {openIndex}, whose path is invalid; use {{path}} or {{source:path|modifier}}, without spaces.";

        var isValidSource = source is null || (source.Length > 0 && source.All(char.IsAsciiLetterOrDigit));
        if (!isValidSource)
            return $"has the placeholder {text} at index {openIndex}, whose source must consist of letters and digits; use {{source:path|modifier}}.";

        string[] modifiers = [.. parts.Skip(1)];
        string? defaultValue = null;
        List<Func<string, string>> functions = [];
        foreach (var modifier in modifiers)
        {
            if (ValueModifiers.Find(modifier) is { } function)
            {
                functions.Add(function);
                continue;
            }

            if (!modifier.StartsWith(ValueModifiers.DefaultPrefix, StringComparison.Ordinal))
                return $"has the unknown modifier '{modifier}' in {text} at index {openIndex}; the modifiers are {ValueModifiers.DisplayNames}.";
            if (defaultValue is not null)
                return $"has more than one default value in {text} at index {openIndex}; remove all but one.";

            defaultValue = modifier[ValueModifiers.DefaultPrefix.Length..];
            if (IsEmptyOrPadded(defaultValue))
                return $"has an invalid default value in {text} at index {openIndex}; specify it without surrounding spaces, as in default:none.";
        }

        _placeholders.Add(new LockPlaceholder(text, source, path, Array.AsReadOnly(modifiers), [.. functions], defaultValue));
        return null;
    }

    private static bool IsEmptyOrPadded(string text) => text.Length == 0 || text.AsSpan().Trim().Length < text.Length;

    private void EndLiteral()
    {
        _literals.Add(_currentLiteral.ToString());
        _currentLiteral.Clear();
    }
}
