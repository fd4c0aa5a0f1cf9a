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
    private const NumberStyles FractionStyles = NumberStyles.Float | NumberStyles.Number;

    /// <summary>Returns the parser that matches minimal APIs and Blazor, or null if there's none.</summary>
    public static Func<RawValue, object?>? Find(Type type) => FindCommon(type) ?? type switch
    {
        { IsEnum: true } => raw => Enum.TryParse(type, raw.Text, out var exact) ? exact : Enum.Parse(type, raw.Text, ignoreCase: true),
        _ when type == typeof(Guid) => static raw => Guid.TryParse(raw.Text, out var id) ? id : null,
        _ when type == typeof(Uri) => static raw => new Uri(raw.Text, UriKind.RelativeOrAbsolute),
        _ when type == typeof(TimeSpan) => static raw => TimeSpan.Parse(raw.Text, raw.Culture),
        _ when type == typeof(DateOnly) => static raw => DateOnly.Parse(raw.Text, raw.Culture, DateTimeStyles.AllowWhiteSpaces),
        _ when type == typeof(TimeOnly) => static raw => TimeOnly.Parse(raw.Text, raw.Culture, DateTimeStyles.AllowWhiteSpaces),
        _ when type == typeof(DateTimeOffset) => static raw => DateTimeOffset.Parse(raw.Text, raw.Culture, DateTimeStyles.AssumeUniversal),
        { IsPrimitive: true } => raw => Convert.ChangeType(raw.Text, type, raw.Culture),
        _ => FindTryParse(type),
    };

    /// <summary>Returns the parser that matches MVC, or null if there's none. MVC prefers a type converter, which also parses <c>0x7</c> as a number.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "MVC cannot be trimmed.")]
    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "MVC cannot be trimmed.")]
    public static Func<RawValue, object?>? FindForMvc(Type type)
    {
        if (FindCommon(type) is { } common)
            return common;

        var converter = TypeDescriptor.GetConverter(type);
        if (converter.CanConvertFrom(typeof(string)))
            return raw => converter.ConvertFrom(context: null, raw.Culture, raw.Text);
        return FindTryParse(type);
    }

    private static Func<RawValue, object?>? FindCommon(Type type) => Type.GetTypeCode(type) switch
    {
        TypeCode.Decimal => static raw => decimal.Parse(raw.Text, FractionStyles, raw.Culture),
        TypeCode.Double => static raw => double.Parse(raw.Text, FractionStyles, raw.Culture),
        TypeCode.Single => static raw => float.Parse(raw.Text, FractionStyles, raw.Culture),
        TypeCode.DateTime => static raw => DateTime.Parse(raw.Text, raw.Culture, DateTimeStyles.AllowWhiteSpaces | DateTimeStyles.AdjustToUniversal),
        _ => null,
    };

    // Prefers the overload with a format provider.
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Binding.TrimmingJustification)]
    private static Func<RawValue, object?>? FindTryParse(Type type)
    {
        var methods = type.GetMethods(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.FlattenHierarchy);
        var outParameterType = type.MakeByRefType();
        if (FindOverload(typeof(string), typeof(IFormatProvider), outParameterType) is { } withCulture)
            return raw => InvokeTryParse(withCulture, [raw.Text, raw.Culture, null]);
        if (FindOverload(typeof(string), outParameterType) is { } withoutCulture)
            return raw => InvokeTryParse(withoutCulture, [raw.Text, null]);
        return null;

        MethodInfo? FindOverload(params Type[] parameterTypes) => Array.Find(methods, method =>
            IsTryParse(method) && method.GetParameters().Select(static parameter => parameter.ParameterType).SequenceEqual(parameterTypes));
    }

    // An explicit IParsable implementation is private, and its name includes the interface.
    private static bool IsTryParse(MethodInfo method) =>
        method.IsPublic ? method.Name == "TryParse" : method.Name.EndsWith(".TryParse", StringComparison.Ordinal);

    // The last argument is the out parameter, which receives the parsed value.
    private static object? InvokeTryParse(MethodInfo method, object?[] arguments)
    {
        var isParsed = method.Invoke(obj: null, arguments) is true;
        return isParsed ? arguments[^1] : null;
    }
}
