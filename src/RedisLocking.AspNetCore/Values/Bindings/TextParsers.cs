using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;

namespace RedisLocking.AspNetCore.Values;

/// <summary>How the binders of ASP.NET Core parse a value of the route, the query, a header or a form. A parser may accept more than its binder.</summary>
internal static class TextParsers
{
    private const NumberStyles Fraction = NumberStyles.Float | NumberStyles.Number;

    /// <summary>The parser of minimal APIs and Blazor, or null.</summary>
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

    /// <summary>The parser of MVC's own binders, or null. They prefer a type converter, which also reads <c>0x7</c> as a number.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "MVC cannot be trimmed.")]
    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "MVC cannot be trimmed.")]
    public static Func<SentText, object?>? FindOfMvc(Type type) =>
        FindCommon(type)
        ?? (TypeDescriptor.GetConverter(type) is var converter && converter.CanConvertFrom(typeof(string))
            ? sent => converter.ConvertFrom(context: null, sent.Culture, sent.Text)
            : FindTryParse(type));

    private static Func<SentText, object?>? FindCommon(Type type) => Type.GetTypeCode(type) switch
    {
        TypeCode.Decimal => static sent => decimal.Parse(sent.Text, Fraction, sent.Culture),
        TypeCode.Double => static sent => double.Parse(sent.Text, Fraction, sent.Culture),
        TypeCode.Single => static sent => float.Parse(sent.Text, Fraction, sent.Culture),
        TypeCode.DateTime => static sent => DateTime.Parse(sent.Text, sent.Culture, DateTimeStyles.AllowWhiteSpaces | DateTimeStyles.AdjustToUniversal),
        _ => null,
    };

    // The one with a format provider comes first. An explicit implementation of IParsable is private, and has the interface in its name.
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Binding.Trimmed)]
    private static Func<SentText, object?>? FindTryParse(Type type)
    {
        var methods = type.GetMethods(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.FlattenHierarchy);
        var result = type.MakeByRefType();
        return Having(typeof(string), typeof(IFormatProvider), result) is { } withCulture ? sent => Call(withCulture, [sent.Text, sent.Culture, null])
            : Having(typeof(string), result) is { } plain ? sent => Call(plain, [sent.Text, null])
            : null;

        MethodInfo? Having(params Type[] parameters) => Array.Find(methods, method =>
            (method.IsPublic ? method.Name == "TryParse" : method.Name.EndsWith(".TryParse", StringComparison.Ordinal))
            && method.GetParameters().Select(static parameter => parameter.ParameterType).SequenceEqual(parameters));

        static object? Call(MethodInfo method, object?[] arguments) => method.Invoke(obj: null, arguments) is true ? arguments[^1] : null;
    }
}
