using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Runtime.CompilerServices;

namespace RedisLocking.Core.Requests.Policies;

/// <summary>
/// Formats a value for a lock name. Equal values of a built-in type produce the same text, for endpoints and messages and in every culture. A type that
/// isn't <see cref="IFormattable"/> is formatted by its own <c>ToString</c>, which might depend on the current culture.
/// </summary>
/// <remarks>Processes exclude each other only if they produce the same text, so the format must never change.</remarks>
internal static class ValueText
{
    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    public static string? Format(object value) => value switch
    {
        bool flag => flag ? "true" : "false",
        0m or 0d or 0f => "0",
        decimal number => number.ToString("0.############################", Invariant),
        DateTime { Kind: DateTimeKind.Local } time => Format(time.ToUniversalTime()),
        DateTime time => DateTime.SpecifyKind(time, DateTimeKind.Utc).ToString("O", Invariant),
        DateTimeOffset time => Format(time.UtcDateTime),
        DateOnly or TimeOnly => ((IFormattable)value).ToString("O", Invariant),
        IFormattable formattable => formattable.ToString(format: null, Invariant),
        _ => value.ToString(),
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
}
