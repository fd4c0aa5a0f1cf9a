using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using RedisLocking.Core.Attributes.Policies;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Converts a raw or bound request value to the canonical text that's used in a lock name.</summary>
internal sealed class Binding
{
    public const string Trimmed = "If a member was trimmed, the type of the value is treated as unknown, and a warning is logged at startup.";

    /// <summary>The binding for a string, which is used unchanged.</summary>
    public static readonly Binding AsSent = new(parse: null, typeof(string));

    /// <summary>A sentinel for a value that the handler's model doesn't have.</summary>
    public static readonly Binding NotInModel = new(parse: null, typeof(string));

    private readonly Func<SentText, object?>? _parse;
    private readonly bool _isBuiltIn;
    private readonly bool _hasCustomText;
    private readonly FieldInfo? _wrapped;

    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = Trimmed)]
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimmed)]
    private Binding(Func<SentText, object?>? parse, Type type)
    {
        _parse = parse;
        _isBuiltIn = IsBuiltIn(type);
        if (_isBuiltIn || type == typeof(JsonElement))
            return;

        _hasCustomText = ValueText.ExistsFor(type) && type.GetMethod(nameof(Equals), [typeof(object)])?.DeclaringType != typeof(object);
        if (type.BaseType != typeof(object) && !type.IsValueType)
            return;

        var fields = type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);
        if (fields is [var only] && IsBuiltIn(only.FieldType))
            _wrapped = only;
    }

    public bool Parses => _parse is not null;

    /// <summary>Creates the binding for a type, or returns null if its values have no text that can be used in a lock name.</summary>
    /// <param name="type">The type that the handler receives, without <see cref="Nullable"/>.</param>
    /// <param name="parse">Parses a value as model binding does, and can throw or return null. Null if the parser is unknown.</param>
    public static Binding? Of(Type type, Func<SentText, object?>? parse)
    {
        var binding = new Binding(parse, type);
        var hasText = binding._isBuiltIn || (binding._hasCustomText && binding.Parses) || binding._wrapped is not null;
        return hasText ? binding : null;
    }

    /// <summary>Gets the canonical text of a raw value. A value that can't be parsed is returned unchanged.</summary>
    public string TextOf(SentText sent) => TryParse(sent) is { } value ? TextOf(value, sent.IsJsonLiteral) ?? sent.Text : sent.Text;

    /// <summary>Gets the canonical text of a bound value, or null if no text identifies it.</summary>
    public string? TextOfBound(object value) => TextOf(value, isJsonLiteral: null);

    private static bool IsBuiltIn(Type type) =>
        type.IsEnum || type.IsPrimitive || type == typeof(string) || (type.Assembly == typeof(object).Assembly && type.IsAssignableTo(typeof(IFormattable)));

    // isJsonLiteral is null for a bound value, which the JSON might have contained as a string or as a literal.
    private string? TextOf(object value, bool? isJsonLiteral)
    {
        if (_isBuiltIn)
            return ValueText.Of(value);

        // A custom ToString might omit part of the value. Use it only if it round-trips, so that different values never share a lock.
        if (_hasCustomText && ValueText.Of(value) is { } text)
        {
            var roundTrips = isJsonLiteral is { } isLiteral
                ? IsTextOf(value, text, isLiteral)
                : IsTextOf(value, text, isJsonLiteral: false) || IsTextOf(value, text, isJsonLiteral: true);
            if (roundTrips)
                return text;
        }

        return _wrapped?.GetValue(value) is { } inner ? ValueText.Of(inner) : null;
    }

    private bool IsTextOf(object value, string text, bool isJsonLiteral) =>
        value.Equals(TryParse(new SentText(text, CultureInfo.InvariantCulture, isJsonLiteral)));

    private object? TryParse(SentText sent)
    {
        try
        {
            return _parse?.Invoke(sent);
        }
        catch (Exception refusal) when (refusal is not OutOfMemoryException)
        {
            return null; // An application's converter can throw any exception. Model binding then fails in the same way, and reports it.
        }
    }
}

/// <summary>Represents a value as the client sent it.</summary>
/// <param name="Text">The decoded text.</param>
/// <param name="Culture">The culture that model binding uses to parse it.</param>
/// <param name="IsJsonLiteral">Whether it's a JSON number or Boolean.</param>
internal readonly record struct SentText(string Text, CultureInfo Culture, bool IsJsonLiteral = false);
