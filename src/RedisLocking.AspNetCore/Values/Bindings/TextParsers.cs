using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;

namespace RedisLocking.AspNetCore.Values;

/// <summary>
/// Provides parsers that match how ASP.NET Core binds a route, query, header, or form value. A parser can accept more input than the corresponding
/// binder.
/// </summary>
internal static class TextParsers
{
    private const NumberStyles Fraction = NumberStyles.Float | NumberStyles.Number;

    /// <summary>Returns the parser that matches minimal APIs and Blazor, or null if there's none.</summary>
    public static Func<SentText, object?>? Find(Type type) => FindCommon(type) ?? type switch
    {
        { IsEnum: true } => sent => Enum.TryParse(type, sent.Text, out var exact) ? exact : Enum.Parse(type, sent.Text, ignoreCase: true),
        _ when type == typeof(Guid) => static sent => Guid.TryParse(sent.Text, out var id) ? id : null,
        _ when type == typeof(Uri) => static sent => new Uri(sent.Text, UriKind.RelativeOrAbsolute),
        _ when type == typeof(TimeSpan) => static sent => TimeSpan.Parse(sent.Text, sent.Culture),
        _ when type == typeof(DateOnly) => static sent => DateOnly.Parse(sent.Text, sent.Culture, DateTimeStyles.AllowWhiteSpaces),
        _ when type == typeof(TimeOnly) => static sent => TimeOnly.Parse(sent.Text, sent.Culture, DateTimeStyles.AllowWhiteSpaces),
        _ when type == typeof(DateTimeOffset) => static sent => DateTimeOffset.Parse(sent.Text, sent.Culture, DateTimeStyles.AssumeUniversal),
        { IsPrimitive: true } => sent => Convert.ChangeType(sent.Text, type, sent.Culture),
        _ => FindTryParse(type),
    };

    /// <summary>Returns the parser that matches MVC, or null if there's none. MVC prefers a type converter, which also parses <c>0x7</c> as a number.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "MVC cannot be trimmed.")]
    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "MVC cannot be trimmed.")]
    public static Func<SentText, object?>? FindOfMvc(Type type)
    {
        if (FindCommon(type) is { } common)
            return common;

        var converter = TypeDescriptor.GetConverter(type);
        if (converter.CanConvertFrom(typeof(string)))
            return sent => converter.ConvertFrom(context: null, sent.Culture, sent.Text);
        return FindTryParse(type);
    }

    private static Func<SentText, object?>? FindCommon(Type type) => Type.GetTypeCode(type) switch
    {
        TypeCode.Decimal => static sent => decimal.Parse(sent.Text, Fraction, sent.Culture),
        TypeCode.Double => static sent => double.Parse(sent.Text, Fraction, sent.Culture),
        TypeCode.Single => static sent => float.Parse(sent.Text, Fraction, sent.Culture),
        TypeCode.DateTime => static sent => DateTime.Parse(sent.Text, sent.Culture, DateTimeStyles.AllowWhiteSpaces | DateTimeStyles.AdjustToUniversal),
        _ => null,
    };

    // Prefers the overload with a format provider. An explicit IParsable implementation is private, and its name includes the interface.
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Binding.Trimmed)]
    private static Func<SentText, object?>? FindTryParse(Type type)
    {
        var methods = type.GetMethods(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.FlattenHierarchy);
        var result = type.MakeByRefType();
        if (Having(typeof(string), typeof(IFormatProvider), result) is { } withCulture)
            return sent => Call(withCulture, [sent.Text, sent.Culture, null]);
        if (Having(typeof(string), result) is { } plain)
            return sent => Call(plain, [sent.Text, null]);
        return null;

        MethodInfo? Having(params Type[] parameters) => Array.Find(methods, method =>
            (method.IsPublic ? method.Name == "TryParse" : method.Name.EndsWith(".TryParse", StringComparison.Ordinal))
            && method.GetParameters().Select(static parameter => parameter.ParameterType).SequenceEqual(parameters));

        static object? Call(MethodInfo method, object?[] arguments) => method.Invoke(obj: null, arguments) is true ? arguments[^1] : null;
    }
}
