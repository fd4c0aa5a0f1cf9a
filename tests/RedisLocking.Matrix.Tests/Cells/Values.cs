using System.Globalization;

namespace RedisLocking.Matrix.Tests.Cells;

/// <summary>Defines the values that requests contain, and their documented spelling in a lock name.</summary>
internal static class Values
{
    /// <summary>The culture in which the fractions are written.</summary>
    public const string FractionCulture = "en-US";

    private const string Id = "5f0c1a52-3f0e-4f6b-9d8e-0a4b3a3a7c11";

    // Columns: C# type, route constraint, documented spelling, unusual spelling, rare spelling, default value, and a second, different value.
    private static readonly Dictionary<Kind, Row> Rows = new()
    {
        [Kind.Text] = new("string", "", "ann", "Ann", "Änn: B&b", null, "bob"),
        [Kind.Number] = new("int", ":int", "7", "07", "+7", "0", "8"),
        [Kind.OptionalNumber] = new("int?", ":int", "7", "007", "0x7", "0", "8"),
        [Kind.Fraction] = new("decimal", ":decimal", "1.5", "1.50", "15e-1", "0", "2.5"),
        [Kind.Guid] = new("Guid", ":guid", Id, Id.ToUpperInvariant(), Id.Replace("-", ""), Guid.Empty.ToString(), Id.Replace('5', '6')),
        [Kind.Enumeration] = new("DayOfWeek", "", "Tuesday", "2", "tuesday", "0", "5"),
        [Kind.Date] = new("DateOnly", "", "2030-01-02", "2030-1-2", "2 Jan 2030", null, "2030-03-04"),
        [Kind.NumberList] = new("int[]", "", "7", "07", "+7", "0", "8"),
    };

    public static string GetTypeName(Kind kind) => Rows[kind].TypeName;

    public static string GetRouteConstraint(Kind kind) => Rows[kind].RouteConstraint;

    public static string GetSecondValue(Kind kind) => Rows[kind].SecondValue;

    /// <summary>Gets the text that a client sends, or null if the type has no such spelling.</summary>
    public static string? GetText(Kind kind, Spelling spelling) => (spelling, kind) switch
    {
        (Spelling.Documented, _) => Rows[kind].Documented,
        (Spelling.Unusual, _) => Rows[kind].Unusual,
        (Spelling.Rare, _) => Rows[kind].Rare,
        (Spelling.Padded, _) => $" {Rows[kind].Documented}",
        (Spelling.DefaultOfType, _) => Rows[kind].Default,
        (Spelling.Empty, _) => "",
        (Spelling.JsonNull, _) => "null",
        (Spelling.WithBrace, Kind.Text) => "a{n",
        (Spelling.WithControlCharacter, Kind.Text) => "a\tn",
        (Spelling.TooLong, Kind.Text) => new string('a', 1100),
        _ => null,
    };

    /// <summary>Gets the values that identify the locks of a handler's argument. A list has one for each element, and a missing value has none.</summary>
    public static string[] GetLockValues(object? argument, RequestCell request)
    {
        if (argument is int[] list)
            return [.. list.Select(element => element.ToString(CultureInfo.InvariantCulture)).Distinct()];
        return GetLockValue(argument, request) is { } value ? [value] : [];
    }

    /// <summary>Gets the value as it appears in the lock name, or null if it's missing. A default value is missing unless the client sent it.</summary>
    private static string? GetLockValue(object? value, RequestCell request) => value switch
    {
        null or "" => null,
        ValueType when request.Spelling is not Spelling.DefaultOfType && value.Equals(Activator.CreateInstance(value.GetType())) => null,
        decimal number => number.ToString("0.#########", CultureInfo.InvariantCulture),
        DateOnly date => date.ToString("O", CultureInfo.InvariantCulture),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture),
    };

    private sealed record Row(string TypeName, string RouteConstraint, string Documented, string Unusual, string Rare, string? Default, string SecondValue);
}
