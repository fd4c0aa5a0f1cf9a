using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using RedisLocking.Policies;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Turns what a client has sent into the text of the value that the handler gets.</summary>
internal sealed class Binding
{
    public const string Trimmed = "If a member was trimmed, the type of the value counts as unknown, and the start warns of that.";

    /// <summary>The binding of a string.</summary>
    public static readonly Binding AsSent = new(parse: null, isExact: true);

    private readonly Func<SentText, object?>? _parse;
    private readonly bool _isExact;

    private Binding(Func<SentText, object?>? parse, bool isExact)
    {
        _parse = parse;
        _isExact = isExact;
    }

    /// <summary>Returns null if the values of the type have no text that could name a lock.</summary>
    /// <param name="type">The type that the handler gets.</param>
    /// <param name="findParser">Returns how the binder parses a type, or null if that is unknown. The parser may throw or return null.</param>
    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = Trimmed)]
    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Trimmed)]
    public static Binding? Of(Type type, Func<Type, Func<SentText, object?>?> findParser)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type == typeof(string) || type == typeof(Uri))
            return AsSent;

        var isExact = type.IsEnum || (type.IsValueType && type.Assembly == typeof(object).Assembly && (type.IsPrimitive || type.IsAssignableTo(typeof(IFormattable))));
        var isUsable = isExact || (ValueText.ExistsFor(type) && !type.Namespace.AsSpan().StartsWith("System.Text.Json", StringComparison.Ordinal) && HasEquality(type));
        return isUsable && findParser(type) is { } parse ? new Binding(parse, isExact) : null;
    }

    /// <summary>A text that the binder refuses stays as it is.</summary>
    public string TextOf(SentText sent)
    {
        if (TryParse(sent) is not { } value || ValueText.Of(value) is not { } text)
            return sent.Text;

        // The ToString of an application's type may hide a part of the value, and two values must not get one lock.
        return _isExact || text == sent.Text || value.Equals(TryParse(sent with { Text = text, Culture = CultureInfo.InvariantCulture })) ? text : sent.Text;
    }

    private static bool HasEquality([DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicMethods)] Type type) =>
        type.GetMethod(nameof(Equals), [typeof(object)])?.DeclaringType is { } declaring && declaring != typeof(object);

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
