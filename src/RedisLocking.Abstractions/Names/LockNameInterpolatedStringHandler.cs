using System.ComponentModel;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using RedisLocking.Names;
using RedisLocking.Unions;

namespace RedisLocking;

/// <summary>Supports <see cref="LockName.Format"/>. Only the compiler uses this type.</summary>
[InterpolatedStringHandler]
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly ref struct LockNameInterpolatedStringHandler
{
    private const int EstimatedValueLength = 16;

    private readonly StringBuilder _name;
    private readonly State _state;

    /// <summary>Initializes a new instance of the <see cref="LockNameInterpolatedStringHandler"/> struct.</summary>
    /// <param name="literalLength">The total length of all literal parts.</param>
    /// <param name="formattedCount">The number of values.</param>
    public LockNameInterpolatedStringHandler(int literalLength, int formattedCount)
    {
        _name = new StringBuilder(literalLength + (formattedCount * EstimatedValueLength));
        _state = new State();
    }

    /// <summary>Adds a literal part without changes.</summary>
    public void AppendLiteral(string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        _name.Append(value);
        if (NameValue.HasSeparator(value))
            _state.NeedsSeparator = false;
    }

    /// <summary>Formats a value with the invariant culture, escapes it, and adds it.</summary>
    /// <exception cref="ArgumentException">The value is null, or there is no separator between it and the previous value.</exception>
    public void AppendFormatted<T>(T value, string? format = null)
    {
        if (_state.NeedsSeparator)
        {
            throw new ArgumentException(
                "Two values in a lock name have no separator between them, so different values could produce the same name. "
                + $"Separate them with one of {NameValue.SeparatorDisplayList}.",
                nameof(value));
        }

        var text = FormatValue(value, format);
        if (text is null)
        {
            var excerpt = Printable.Escape(_name.ToString(), Printable.MaxExcerptLength);
            throw new ArgumentException($"A value in a lock name is null (after '{excerpt}').", nameof(value));
        }

        _name.Append(NameValue.Escape(text));
        _state.NeedsSeparator = true;
    }

    // The builder is null in a default instance.
    internal string ToNameText() => _name?.ToString() ?? "";

    private static string? FormatValue<T>(T value, string? format)
    {
        var text = value is IFormattable formattable ? formattable.ToString(format, CultureInfo.InvariantCulture) : value?.ToString();
        if (value is null || text != value.GetType().ToString())
            return text;

        // The default ToString returns only the type name, so such a union is formatted as its case.
        object boxed = value;
        var unionCase = UnionTypes.Unwrap(boxed, stopAt: nested => nested != boxed.GetType());
        return ReferenceEquals(unionCase, boxed) ? text : FormatValue(unionCase, format);
    }

    // The handler is a readonly struct, so its mutable state must be in a separate object.
    private sealed class State
    {
        /// <summary>Gets or sets a value indicating whether a value has been added that no separator follows yet.</summary>
        public bool NeedsSeparator { get; set; }
    }
}
