using System.Globalization;
using System.Text;
using System.Text.Json;

namespace RedisLocking.Optimistic;

/// <summary>Compares a value with a string or a number.</summary>
internal static class ComparisonEvaluator
{
    public static bool IsMet(ComparisonOperator @operator, int order) => @operator switch
    {
        ComparisonOperator.Equal => order == 0,
        ComparisonOperator.NotEqual => order != 0,
        ComparisonOperator.Greater => order > 0,
        _ => order < 0,
    };

    /// <exception cref="InvalidOperationException">A greater-than or less-than comparison was applied to a value of a different type.</exception>
    public static bool IsMet(Comparison comparison, StoredEntry? entry)
    {
        if (entry is null)
            return comparison.Operator == ComparisonOperator.NotEqual;

        if (comparison.Target == ComparisonTarget.Json)
        {
            var isEqual = IsJsonEqual(entry, comparison.Operand);
            return comparison.Operator == ComparisonOperator.Equal ? isEqual : !isEqual;
        }

        var reader = new Utf8JsonReader(entry.Value.Span);
        reader.Read();
        var expectedType = comparison.Target == ComparisonTarget.Text ? JsonTokenType.String : JsonTokenType.Number;
        if (reader.TokenType == expectedType)
        {
            var order = comparison.Target == ComparisonTarget.Text
                ? CompareTo(reader.GetString()!, comparison.Operand)
                : CompareTo(reader.GetDouble(), comparison.Operand);
            return IsMet(comparison.Operator, order);
        }

        // Values of different types are never equal, and have no order.
        if (comparison.Operator is ComparisonOperator.Equal or ComparisonOperator.NotEqual)
            return comparison.Operator == ComparisonOperator.NotEqual;
        throw new InvalidOperationException(EntryNames.FormatNotComparableMessage(comparison.Key, DescribeType(reader.TokenType), comparison.Target));
    }

    private static bool IsJsonEqual(StoredEntry entry, string json)
    {
        using var value = JsonDocument.Parse(entry.Value);
        using var other = JsonDocument.Parse(json);
        return JsonElement.DeepEquals(value.RootElement, other.RootElement);
    }

    private static int CompareTo(string text, string other) => Encoding.UTF8.GetBytes(text).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(other));

    private static int CompareTo(double number, string other) => number.CompareTo(double.Parse(other, CultureInfo.InvariantCulture));

    private static string DescribeType(JsonTokenType type) => type switch
    {
        JsonTokenType.String => "a string",
        JsonTokenType.Number => "a number",
        JsonTokenType.True or JsonTokenType.False => "a boolean",
        JsonTokenType.Null => "null",
        _ => "an object or array",
    };
}
