using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using RedisLocking.Core.Requests.Policies;
using RedisLocking.Unions;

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
    private readonly Type _type;
    private readonly bool _isBuiltIn;

    // The bindings of the types that a value can have, such as the cases of a union. Null if the value always has the same type.
    private readonly Binding[]? _alternatives;

    // True if the type has both custom formatting and an Equals override, so that a formatted value can be parsed and compared with the original.
    private readonly bool _hasCustomText;

    // The only field of a wrapper around a built-in type, such as record OrderId(int Value). Null for other types.
    private readonly FieldInfo? _wrappedField;

    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = TrimmingJustification)]
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = TrimmingJustification)]
    private Binding(Func<RawValue, object?>? parse, Type type)
    {
        _parse = parse;
        _type = type;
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

    private Binding(Func<RawValue, object?>? parse, Binding[] alternatives)
    {
        _parse = parse;
        _type = typeof(object);
        _alternatives = alternatives;
    }

    public bool HasParser => _parse is not null;

    /// <summary>Gets a value indicating whether the text depends on the type that a value has at run time.</summary>
    public bool HasAlternatives => _alternatives is not null;

    public static bool IsBuiltIn(Type type)
    {
        if (type.IsEnum || type.IsPrimitive || type == typeof(string))
            return true;

        return type.Assembly == typeof(object).Assembly && type.IsAssignableTo(typeof(IFormattable));
    }

    /// <inheritdoc cref="ValueText.HasCustomFormat"/>
    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = TrimmingJustification)]
    public static bool HasOwnText(Type type) => ValueText.HasCustomFormat(type);

    /// <summary>Determines whether the type is a union whose case provides the text.</summary>
    public static bool IsReplacedByCase(Type type) => UnionTypes.IsUnion(type) && !HasOwnText(type);

    /// <summary>Returns the case of a union that has no text of its own, or null if it has no case. Any other value is returned unchanged.</summary>
    public static object? Unwrap(object? value) => UnionTypes.Unwrap(value, stopAt: HasOwnText);

    /// <summary>Creates the binding for a type, or returns null if its values have no text that can be used in a lock name.</summary>
    /// <param name="type">The type that the handler receives, without <see cref="Nullable"/>.</param>
    /// <param name="parse">Parses a value as model binding does, and can throw or return null. Null if the parser is unknown.</param>
    public static Binding? Create(Type type, Func<RawValue, object?>? parse)
    {
        if (IsReplacedByCase(type))
            return CreateForUnion([type], parse);

        var binding = new Binding(parse, type);
        var hasText = binding._isBuiltIn || (binding._hasCustomText && binding.HasParser) || binding._wrappedField is not null;
        return hasText ? binding : null;
    }

    /// <summary>Creates the binding for a union, or returns null unless each of its cases can be formatted.</summary>
    /// <param name="types">The union, or its cases.</param>
    /// <param name="parse">Parses the union. Null if the parser is unknown.</param>
    public static Binding? CreateForUnion(IEnumerable<Type> types, Func<RawValue, object?>? parse)
    {
        Func<RawValue, object?>? parseCase = parse is null ? null : raw => Unwrap(parse(raw));
        var cases = types.SelectMany(static type => UnionTypes.GetCases(type, stopAt: HasOwnText)).ToList();
        var bindings = cases.Select(type => Create(type, parseCase)).OfType<Binding>().ToArray();
        var hasText = cases.Count > 0 && bindings.Length == cases.Count && !cases.Exists(ValueText.IsTuple);
        return hasText ? new Binding(parseCase, bindings) : null;
    }

    /// <summary>Creates a binding for bound values, which selects one of <paramref name="bindings"/> by the type of each value.</summary>
    public static Binding Combine(IEnumerable<Binding> bindings)
    {
        Binding[] alternatives = [.. bindings.SelectMany(static binding => binding._alternatives ?? [binding])];
        return alternatives is [var only] ? only : new Binding(parse: null, alternatives);
    }

    /// <summary>Gets the canonical text of a raw value. A value that can't be parsed is returned unchanged.</summary>
    public string GetText(RawValue raw)
    {
        if (TryParse(raw) is not { } value)
            return raw.Text;

        return GetText(value, raw.IsJsonLiteral ? SentAs.JsonLiteral : SentAs.String) ?? raw.Text;
    }

    /// <summary>Gets the canonical text of a result of <see cref="Unwrap"/>, or null if the value has no text that identifies it uniquely.</summary>
    public string? GetBoundText(object value) => GetText(value, SentAs.Unknown);

    private string? GetText(object value, SentAs sentAs)
    {
        if (_alternatives is not null)
            return SelectAlternative(_alternatives, value).GetText(value, sentAs);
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

    // A derived type can declare the value with a type that has no binding. Its ToString is then the only text.
    private static Binding SelectAlternative(Binding[] alternatives, object value) =>
        Array.Find(alternatives, binding => binding._type == value.GetType())
        ?? Array.Find(alternatives, binding => binding._type.IsInstanceOfType(value))
        ?? Verbatim;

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
