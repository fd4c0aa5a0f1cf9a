using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Numerics;
using System.Runtime.CompilerServices;
using RedisLocking.Unions;

namespace RedisLocking.Core.Requests.Policies;

/// <summary>
/// Formats a value for a lock name. Equal values of a built-in type produce the same text, for endpoints and messages and in every culture. A type that
/// isn't <see cref="IFormattable"/> is formatted by its own <c>ToString</c>, which might depend on the current culture. A union without
/// a custom format is formatted as its case, and has no text if it has no case.
/// </summary>
/// <remarks>Processes exclude each other only if they produce the same text, so the format must never change.</remarks>
internal static class ValueText
{
    private const string DecimalFormat = "0.############################";

    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    public static string? Format(object value) => value switch
    {
        string text => text,
        bool flag => flag ? "true" : "false",
        0m or 0d or 0f => "0",
        decimal number => number.ToString(DecimalFormat, Invariant),
        Decimal32 number => FormatDecimal(number),
        Decimal64 number => FormatDecimal(number),
        Decimal128 number => FormatDecimal(number),
        Half number when number == Half.Zero => "0",
        BFloat16 number when number == BFloat16.Zero => "0",
        DateTime { Kind: DateTimeKind.Local } time => Format(time.ToUniversalTime()),
        DateTime time => DateTime.SpecifyKind(time, DateTimeKind.Utc).ToString("O", Invariant),
        DateTimeOffset time => Format(time.UtcDateTime),
        DateOnly or TimeOnly => ((IFormattable)value).ToString("O", Invariant),
        IFormattable formattable => formattable.ToString(format: null, Invariant),
        _ => FormatObject(value),
    };

    /// <summary>
    /// Determines whether the type is a tuple or a dictionary entry. Its text contains all of its parts, so two quantities of one product would acquire
    /// different locks.
    /// </summary>
    public static bool IsTuple(Type type) =>
        type.IsAssignableTo(typeof(ITuple)) || (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(KeyValuePair<,>));

    /// <summary>
    /// Determines whether the type has a custom text format. The generated <c>ToString</c> of a record doesn't qualify, because it changes when a
    /// property is added.
    /// </summary>
    public static bool HasCustomFormat([DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicMethods)] Type type)
    {
        if (type.IsAssignableTo(typeof(IFormattable)))
            return true;
        if (type.GetMethod(nameof(ToString), Type.EmptyTypes) is not { } method)
            return false;

        var isOverridden = method.DeclaringType != typeof(object) && method.DeclaringType != typeof(ValueType);
        return isOverridden && method.GetCustomAttributes(typeof(CompilerGeneratedAttribute), inherit: false) is [];
    }

    // An equal decimal has the same text. A value with more decimal places is written with all 34 significant digits.
    private static string FormatDecimal(Decimal128 number)
    {
        if (number == Decimal128.Zero)
            return "0";

        var text = number.ToString(DecimalFormat, Invariant);
        var isExact = Decimal128.Parse(text, NumberStyles.Float, Invariant) == number;
        return isExact ? text : number.ToString("E33", Invariant);
    }

    [UnconditionalSuppressMessage("Trimming", "IL2111", Justification = "The callers have decided with the same method whether the union has its own text.")]
    private static string? FormatObject(object value)
    {
        var unwrapped = UnionTypes.Unwrap(value, stopAt: HasCustomFormat);
        if (unwrapped is null)
            return null;

        return ReferenceEquals(unwrapped, value) ? value.ToString() : Format(unwrapped);
    }
}
