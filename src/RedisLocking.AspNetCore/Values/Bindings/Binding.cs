using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using RedisLocking.Core.Attributes.Policies;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Turns what a client has sent into the text of the value that the handler gets.</summary>
internal sealed class Binding
{
    public const string Trimmed = "If a member was trimmed, the type of the value counts as unknown, and the start warns of that.";

    /// <summary>The binding of a string.</summary>
    public static readonly Binding AsSent = new(parse: null, typeof(string));

    /// <summary>Stands for a value that the handler's model does not have.</summary>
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
        if (type.BaseType == typeof(object) || type.IsValueType)
            _wrapped = type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic) is [var only] && IsBuiltIn(only.FieldType) ? only : null;
    }

    public bool Parses => _parse is not null;

    /// <summary>Returns null if the values of the type have no text that could name a lock.</summary>
    /// <param name="type">The type that the handler gets, without <see cref="Nullable"/>.</param>
    /// <param name="parse">Does what the binder does. It may throw or return null. Null if that is unknown.</param>
    public static Binding? Of(Type type, Func<SentText, object?>? parse) =>
        new Binding(parse, type) is ({ _isBuiltIn: true } or { _hasCustomText: true, Parses: true } or { _wrapped: not null }) and var usable ? usable : null;

    /// <summary>A text that the binder refuses stays as it is.</summary>
    public string TextOf(SentText sent) => TryParse(sent) is { } value ? TextOf(value, sent.IsJsonLiteral) ?? sent.Text : sent.Text;

    /// <summary>Returns null if no text identifies the value.</summary>
    public string? TextOfBound(object value) => TextOf(value, isJsonLiteral: null);

    private static bool IsBuiltIn(Type type) =>
        type.IsEnum || type.IsPrimitive || type == typeof(string) || (type.Assembly == typeof(object).Assembly && type.IsAssignableTo(typeof(IFormattable)));

    // After binding, it is unknown whether JSON had the value as a string or as a literal.
    private string? TextOf(object value, bool? isJsonLiteral)
    {
        if (_isBuiltIn)
            return ValueText.Of(value);

        // The ToString of an application's type may hide a part of the value, and two values must not get one lock.
        if (_hasCustomText && ValueText.Of(value) is { } text
            && (isJsonLiteral is { } asSent ? IsTextOf(value, text, asSent) : IsTextOf(value, text, false) || IsTextOf(value, text, true)))
        {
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
            return null; // A converter of the application may throw anything. The binder meets the same, and answers.
        }
    }
}

/// <summary>A value as the client has sent it.</summary>
/// <param name="Text">The text, without the escapes of its source.</param>
/// <param name="Culture">The culture in which the binder reads it.</param>
/// <param name="IsJsonLiteral">Whether it is a number or a boolean of JSON.</param>
internal readonly record struct SentText(string Text, CultureInfo Culture, bool IsJsonLiteral = false);
