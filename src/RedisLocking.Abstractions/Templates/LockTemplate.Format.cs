using System.Buffers;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using RedisLocking.Names;
using RedisLocking.Templates.Formatting;

namespace RedisLocking;

// This part is in a separate file because the analyzers compile the parser but not the formatting code.
public sealed partial class LockTemplate
{
    // A byte-swapped byte order mark, for which string.Normalize throws.
    private const char ReversedByteOrderMark = '\uFFFE';

    // The number of characters that precede the hash of a long name. They occupy at most 600 bytes in UTF-8, which leaves room for the hash.
    private const int HashPrefixLength = 200;

    private const int StackBufferLength = 256;

    private const string MissingRule = "is missing or empty";

    private static readonly SearchValues<char> Braces = SearchValues.Create("{}");

    /// <summary>Creates a lock name by inserting the values into the template.</summary>
    /// <param name="values">One value for each item in <see cref="Placeholders"/>, in the same order. Use null for a missing value.</param>
    /// <exception cref="LockTemplateValueException">
    /// A value is missing or consists only of white space, and has no default. Or, after its modifiers are applied, a value contains a control
    /// character, a brace, or invalid Unicode. Or the name is longer than 1,024 bytes.
    /// </exception>
    /// <exception cref="ArgumentException">The number of values differs from the number of placeholders.</exception>
    public LockName Format(params ReadOnlySpan<string?> values)
    {
        var modified = ApplyModifiers(values, ApplyModifiersAndValidate);
        var text = JoinTruncated(modified);
        if (FitsInLockName(text))
            return new LockName(text);

        var placeholder = FindPlaceholderWithMaxValueLength(modified);
        throw new LockTemplateValueException(placeholder, $"makes the name of the lock longer than {LockName.MaxBytes} bytes");
    }

    /// <summary>
    /// Creates the same name as <see cref="Format"/>, but also accepts values that are empty, invalid, or too long. Braces and control characters are
    /// escaped as in <see cref="LockName.Format"/>, and invalid Unicode is replaced with U+FFFD. A name that is too long is replaced with its first
    /// 200 characters, <c>%%</c>, and the SHA-256 hash of the full name. An empty name is replaced with the text of the template.
    /// </summary>
    /// <param name="values">One value for each of <see cref="Placeholders"/>, in the same order.</param>
    /// <exception cref="LockTemplateValueException">A value is null and has no default.</exception>
    /// <exception cref="ArgumentException">The number of values differs from the number of placeholders.</exception>
    public LockName FormatAnyValue(params ReadOnlySpan<string?> values)
    {
        var modified = ApplyModifiers(values, RepairUnicodeAndApplyModifiers);
        var text = JoinTruncated(modified);
        if (FitsInLockName(text))
            return new LockName(text.Length == 0 ? Text : text);

        var wouldSplitSurrogatePair = char.IsHighSurrogate(text[HashPrefixLength - 1]);
        var prefixLength = wouldSplitSurrogatePair ? HashPrefixLength - 1 : HashPrefixLength;

        // An escaped value never contains two consecutive percent signs, so a shorter value can't produce this name.
        return new LockName($"{text.AsSpan(0, prefixLength)}%%{HashFullName(modified)}");
    }

    private static bool FitsInLockName(string name) => Encoding.UTF8.GetByteCount(name) <= LockName.MaxBytes;

    private static bool IsValidUnicode(string value) => Utf16.IndexOfLoneSurrogate(value) < 0 && !value.Contains(ReversedByteOrderMark);

    // Encoding as UTF-8 replaces each unpaired surrogate with U+FFFD.
    private static string ReplaceInvalidUnicode(string value) =>
        Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(value)).Replace(ReversedByteOrderMark, '\uFFFD');

    private static string RepairUnicodeAndApplyModifiers(LockPlaceholder placeholder, string value)
    {
        var validValue = IsValidUnicode(value) ? value : ReplaceInvalidUnicode(value);
        return placeholder.Apply(validValue);
    }

    private static string ApplyModifiersAndValidate(LockPlaceholder placeholder, string value)
    {
        if (string.IsNullOrWhiteSpace(value))
            throw new LockTemplateValueException(placeholder, MissingRule);
        if (!IsValidUnicode(value))
            throw new LockTemplateValueException(placeholder, "is not valid Unicode");

        var modified = placeholder.Apply(value);
        foreach (var character in modified)
        {
            if (char.IsControl(character))
                throw new LockTemplateValueException(placeholder, "contains a control character");
        }

        if (modified.AsSpan().ContainsAny(Braces))
            throw new LockTemplateValueException(placeholder, "contains a brace");
        return modified;
    }

    private string[] ApplyModifiers(ReadOnlySpan<string?> values, Func<LockPlaceholder, string, string> modify)
    {
        if (values.Length != _placeholders.Length)
        {
            throw new ArgumentException(
                $"The lock template '{Text}' has {_placeholders.Length} placeholders, but {values.Length} values were provided.", nameof(values));
        }

        string[] modified = values.IsEmpty ? [] : new string[values.Length];
        for (var index = 0; index < modified.Length; index++)
        {
            var placeholder = _placeholders[index];
            var value = string.IsNullOrWhiteSpace(values[index]) ? placeholder.DefaultValue ?? values[index] : values[index];
            if (value is null)
                throw new LockTemplateValueException(placeholder, MissingRule);
            modified[index] = modify(placeholder, value);
        }

        return modified;
    }

    /// <summary>
    /// Builds the name from the literal text and the escaped values. To limit the allocation, each value is truncated to one character more than
    /// the size limit of a lock name, so the caller can still detect that the name is too long.
    /// </summary>
    private string JoinTruncated(string[] values)
    {
        if (values.Length == 0)
            return _prefix;

        // The buffer starts on the stack, so only the name itself is allocated.
        var name = new DefaultInterpolatedStringHandler(literalLength: 0, formattedCount: 0, CultureInfo.InvariantCulture, stackalloc char[StackBufferLength]);
        name.AppendLiteral(_prefix);
        for (var index = 0; index < values.Length; index++)
        {
            var length = Math.Min(values[index].Length, LockName.MaxBytes + 1);
            name.AppendLiteral(NameValue.Escape(values[index][..length]));
            name.AppendLiteral(_suffixes[index]);
        }

        return name.ToStringAndClear();
    }

    private string HashFullName(string[] values)
    {
        using var hasher = new NameHasher();
        hasher.AppendLiteral(_prefix);
        for (var index = 0; index < values.Length; index++)
        {
            hasher.AppendEscaped(values[index]);
            hasher.AppendLiteral(_suffixes[index]);
        }

        return hasher.GetHexHash();
    }

    private LockPlaceholder FindPlaceholderWithMaxValueLength(string[] values)
    {
        var maxIndex = 0;
        for (var index = 1; index < values.Length; index++)
        {
            if (values[index].Length > values[maxIndex].Length)
                maxIndex = index;
        }

        return _placeholders[maxIndex];
    }
}
