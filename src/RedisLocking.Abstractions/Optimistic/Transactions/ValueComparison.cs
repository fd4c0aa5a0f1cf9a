using System.Globalization;
using System.Runtime.CompilerServices;

namespace RedisLocking.Optimistic;

/// <summary>
/// Creates conditions on the value of an entry. Strings are compared by their bytes, numbers as doubles, and all other values by their JSON
/// content. A missing value or a value of a different type is never equal. Only strings and numbers support <c>Greater</c> and <c>Less</c>:
/// for a value of a different type, the transaction throws <see cref="InvalidOperationException"/> and changes nothing. For a missing
/// value, both conditions are false.
/// </summary>
/// <remarks>
/// A numeric operand must be finite and within ±(2^53 − 1). A <c>float</c> is compared by its serialized digits, so <c>0.1f</c> equals a stored
/// <c>0.1</c>. In Redis, an object that contains a number of 16 or more digits is compared byte by byte, so store long IDs as strings.
/// </remarks>
public readonly struct ValueComparison
{
    private readonly string _key;

    internal ValueComparison(string key) => _key = key;

    /// <summary>Creates a condition that the value is equal to the string.</summary>
    public Comparison Equal(string text) => Create(ComparisonOperator.Equal, text);

    /// <summary>Creates a condition that the value is equal to the number.</summary>
    public Comparison Equal(double number) => Create(ComparisonOperator.Equal, number);

    /// <inheritdoc cref="Equal(double)"/>
    public Comparison Equal(float number) => Create(ComparisonOperator.Equal, number);

    // Each operator needs the long and ulong overloads. Without them, the compiler would bind integers to the float overload and round them.

    /// <inheritdoc cref="Equal(double)"/>
    public Comparison Equal(long number) => Create(ComparisonOperator.Equal, (double)number);

    /// <inheritdoc cref="Equal(double)"/>
    public Comparison Equal(ulong number) => Create(ComparisonOperator.Equal, (double)number);

    /// <summary>Creates a condition that the value is a string that consists of this character.</summary>
    public Comparison Equal(char character) => Create(ComparisonOperator.Equal, character.ToString());

    /// <summary>Creates a condition that the value is equal to the Boolean.</summary>
    public Comparison Equal(bool flag) => new(ComparisonTarget.Json, _key, ComparisonOperator.Equal, flag ? "true" : "false");

    // The generic overloads have a lower priority, so that an argument such as an int binds to a numeric overload instead of being compared as JSON.
    /// <summary>
    /// Creates a condition that the value has the same JSON content as the specified value, ignoring white space and property order.
    /// </summary>
    [OverloadResolutionPriority(-1)]
    public Comparison Equal<T>(T value) => Comparison.FromValue(_key, ComparisonOperator.Equal, value);

    /// <summary>Creates a condition that the value is not equal to the string.</summary>
    public Comparison NotEqual(string text) => Create(ComparisonOperator.NotEqual, text);

    /// <summary>Creates a condition that the value is not equal to the number.</summary>
    public Comparison NotEqual(double number) => Create(ComparisonOperator.NotEqual, number);

    /// <inheritdoc cref="NotEqual(double)"/>
    public Comparison NotEqual(float number) => Create(ComparisonOperator.NotEqual, number);

    /// <inheritdoc cref="NotEqual(double)"/>
    public Comparison NotEqual(long number) => Create(ComparisonOperator.NotEqual, (double)number);

    /// <inheritdoc cref="NotEqual(double)"/>
    public Comparison NotEqual(ulong number) => Create(ComparisonOperator.NotEqual, (double)number);

    /// <summary>Creates a condition that the value is not a string that consists of this character.</summary>
    public Comparison NotEqual(char character) => Create(ComparisonOperator.NotEqual, character.ToString());

    /// <summary>Creates a condition that the value is not equal to the Boolean.</summary>
    public Comparison NotEqual(bool flag) => new(ComparisonTarget.Json, _key, ComparisonOperator.NotEqual, flag ? "true" : "false");

    /// <summary>Creates a condition that the value doesn't exist or has different JSON content than the specified value.</summary>
    [OverloadResolutionPriority(-1)]
    public Comparison NotEqual<T>(T value) => Comparison.FromValue(_key, ComparisonOperator.NotEqual, value);

    /// <summary>Creates a condition that the value is a string that sorts after this one.</summary>
    public Comparison Greater(string text) => Create(ComparisonOperator.Greater, text);

    /// <summary>Creates a condition that the value is greater than the number.</summary>
    public Comparison Greater(double number) => Create(ComparisonOperator.Greater, number);

    /// <inheritdoc cref="Greater(double)"/>
    public Comparison Greater(float number) => Create(ComparisonOperator.Greater, number);

    /// <inheritdoc cref="Greater(double)"/>
    public Comparison Greater(long number) => Create(ComparisonOperator.Greater, (double)number);

    /// <inheritdoc cref="Greater(double)"/>
    public Comparison Greater(ulong number) => Create(ComparisonOperator.Greater, (double)number);

    /// <summary>Creates a condition that the value is a string that sorts after this character.</summary>
    public Comparison Greater(char character) => Create(ComparisonOperator.Greater, character.ToString());

    /// <summary>Creates a condition that the value is a string that sorts before this one.</summary>
    public Comparison Less(string text) => Create(ComparisonOperator.Less, text);

    /// <summary>Creates a condition that the value is less than the number.</summary>
    public Comparison Less(double number) => Create(ComparisonOperator.Less, number);

    /// <inheritdoc cref="Less(double)"/>
    public Comparison Less(float number) => Create(ComparisonOperator.Less, number);

    /// <inheritdoc cref="Less(double)"/>
    public Comparison Less(long number) => Create(ComparisonOperator.Less, (double)number);

    /// <inheritdoc cref="Less(double)"/>
    public Comparison Less(ulong number) => Create(ComparisonOperator.Less, (double)number);

    /// <summary>Creates a condition that the value is a string that sorts before this character.</summary>
    public Comparison Less(char character) => Create(ComparisonOperator.Less, character.ToString());

    private Comparison Create(ComparisonOperator @operator, string text) => new(ComparisonTarget.Text, _key, @operator, text);

    private Comparison Create(ComparisonOperator @operator, double number) =>
        new(ComparisonTarget.Number, _key, @operator, number.ToString("R", CultureInfo.InvariantCulture));

    // The serializer writes 0.1f as 0.1, but widening it to a double gives 0.10000000149011612. Use the digits that are stored.
    private Comparison Create(ComparisonOperator @operator, float number) =>
        new(ComparisonTarget.Number, _key, @operator, number.ToString("R", CultureInfo.InvariantCulture));
}
