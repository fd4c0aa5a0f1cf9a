using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using RedisLocking.Core.Requests.Policies;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Converts a raw or bound request value to the canonical text that's used in a lock name.</summary>
internal sealed class Binding
{
    public const string TrimmingJustification = "If a member was trimmed, the type of the value is treated as unknown, and a warning is logged at startup.";

    /// <summary>The binding for a string, which is used unchanged.</summary>
    public static readonly Binding Verbatim = new(parse: null, typeof(string));

    /// <summary>A sentinel for a value that the handler's model doesn't have.</summary>
    public static readonly Binding NotInModel = new(parse: null, typeof(string));

    private readonly Func<RawValue, object?>? _parse;
    private readonly bool _isBuiltIn;

    // True if the type has both custom formatting and an Equals override, so that a formatted value can be parsed and compared with the original.
    private readonly bool _hasCustomText;

    // The only field of a wrapper around a built-in type, such as record OrderId(int Value). Null for other types.
    private readonly FieldInfo? _wrappedField;

    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = TrimmingJustification)]
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = TrimmingJustification)]
    private Binding(Func<RawValue, object?>? parse, Type type)
    {
        _parse = parse;
        _isBuiltIn = IsBuiltIn(type);
        if (_isBuiltIn || type == typeof(JsonElement))
            return;

        _hasCustomText = ValueText.HasCustomFormat(type) && type.GetMethod(nameof(Equals), [typeof(object)])?.DeclaringType != typeof(object);
        if (type.BaseType != typeof(object) && !type.IsValueType)
            return;

        var fields = type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);
        if (fields is [var onlyField] && IsBuiltIn(onlyField.FieldType))
            _wrappedField = onlyField;
    }

    public bool HasParser => _parse is not null;

    /// <summary>Creates the binding for a type, or returns null if its values have no text that can be used in a lock name.</summary>
    /// <param name="type">The type that the handler receives, without <see cref="Nullable"/>.</param>
    /// <param name="parse">Parses a value as model binding does, and can throw or return null. Null if the parser is unknown.</param>
    public static Binding? Create(Type type, Func<RawValue, object?>? parse)
    {
        var binding = new Binding(parse, type);
        var hasText = binding._isBuiltIn || (binding._hasCustomText && binding.HasParser) || binding._wrappedField is not null;
        return hasText ? binding : null;
    }

    /// <summary>Gets the canonical text of a raw value. A value that can't be parsed is returned unchanged.</summary>
    public string GetText(RawValue raw)
    {
        if (TryParse(raw) is not { } value)
            return raw.Text;

        return GetText(value, raw.IsJsonLiteral ? SentAs.JsonLiteral : SentAs.String) ?? raw.Text;
    }

    /// <summary>Gets the canonical text of a bound value, or null if the value has no text that identifies it uniquely.</summary>
    public string? GetBoundText(object value) => GetText(value, SentAs.Unknown);

    private static bool IsBuiltIn(Type type)
    {
        if (type.IsEnum || type.IsPrimitive || type == typeof(string))
            return true;

        return type.Assembly == typeof(object).Assembly && type.IsAssignableTo(typeof(IFormattable));
    }

    private string? GetText(object value, SentAs sentAs)
    {
        if (_isBuiltIn)
            return ValueText.Format(value);

        // A custom ToString might omit part of the value. Use it only if it round-trips, so that different values never share a lock.
        if (_hasCustomText && ValueText.Format(value) is { } text)
        {
            var roundTrips = sentAs is SentAs.Unknown
                ? RoundTrips(value, text, isJsonLiteral: false) || RoundTrips(value, text, isJsonLiteral: true)
                : RoundTrips(value, text, isJsonLiteral: sentAs is SentAs.JsonLiteral);
            if (roundTrips)
                return text;
        }

        return _wrappedField?.GetValue(value) is { } inner ? ValueText.Format(inner) : null;
    }

    private bool RoundTrips(object value, string text, bool isJsonLiteral) =>
        value.Equals(TryParse(new RawValue(text, CultureInfo.InvariantCulture, isJsonLiteral)));

    private object? TryParse(RawValue raw)
    {
        try
        {
            return _parse?.Invoke(raw);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return null; // An application's converter can throw any exception. Model binding then fails in the same way, and reports it.
        }
    }

    /// <summary>Specifies the form in which the client sent a value.</summary>
    private enum SentAs
    {
        String,
        JsonLiteral,

        /// <summary>The value is already bound, so it might have been sent in either form.</summary>
        Unknown,
    }
}

/// <summary>Represents a value as the client sent it.</summary>
/// <param name="Text">The decoded text.</param>
/// <param name="Culture">The culture that model binding uses to parse it.</param>
/// <param name="IsJsonLiteral">Whether it's a JSON number or Boolean.</param>
internal readonly record struct RawValue(string Text, CultureInfo Culture, bool IsJsonLiteral = false);
