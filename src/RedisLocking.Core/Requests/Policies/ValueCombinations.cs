namespace RedisLocking.Core.Requests.Policies;

/// <summary>Expands the lists among the values of a template into combinations of single values, each of which identifies one lock.</summary>
/// <remarks>
/// Placeholders that pass through the same list are read from the same element. The elements of different lists are combined in every possible way.
/// A list isn't read beyond the limit, so an oversized request costs no more than one at the limit.
/// </remarks>
internal static class ValueCombinations
{
    // Half of what AllOf accepts, which leaves room for the names of other templates.
    public const int MaxCount = ILockProvider.MaxLocks / 2;

    /// <summary>Returns the distinct combinations. A value in the result is a list only if that list is empty.</summary>
    /// <exception cref="LockTemplateValueException">There are more than <see cref="MaxCount"/> combinations.</exception>
    public static List<PlaceholderValue[]> Expand(LockTemplate template, PlaceholderValue[] values) =>
        Expand(template, values, Enumerable.Range(0, values.Length));

    public static LockTemplateValueException CreateLimitException(LockPlaceholder placeholder) =>
        new(placeholder, $"has too many elements: the lists of a request can produce at most {MaxCount} locks");

    private static List<PlaceholderValue[]> Expand(LockTemplate template, PlaceholderValue[] values, IEnumerable<int> indexes)
    {
        var indexesByList = indexes
            .Where(index => values[index].List is not null)
            .GroupBy(index => values[index].List!.Path, StringComparer.Ordinal)
            .Select(static group => group.ToArray());

        List<PlaceholderValue[]> combinations = [values];
        foreach (var listIndexes in indexesByList)
        {
            var elements = ReadDistinctElements(template, values, listIndexes);
            if (combinations.Count * elements.Count > MaxCount)
                throw CreateLimitException(template.Placeholders[listIndexes[0]]);

            combinations = [.. combinations.SelectMany(combination => elements.Select(element => Merge(combination, element, listIndexes)))];
        }

        return combinations;
    }

    // Returns a copy of the values for each element of the list that the placeholders at the specified indexes pass through.
    private static List<PlaceholderValue[]> ReadDistinctElements(LockTemplate template, PlaceholderValue[] values, int[] indexes)
    {
        var distinct = ReadElements(values, indexes)
            .SelectMany(element => HasNestedList(element) ? Expand(template, element, indexes) : [element])
            .Distinct(TextComparer.Instance)
            .Take(MaxCount + 1)
            .ToList();
        return distinct.Count == 0 ? [values] : distinct;

        bool HasNestedList(PlaceholderValue[] element) => indexes.Any(index => element[index].List is not null);
    }

    private static IEnumerable<PlaceholderValue[]> ReadElements(PlaceholderValue[] values, int[] indexes)
    {
        var elements = values[indexes[0]].List!.Elements.Select(first => Set([.. values], indexes[0], first));
        foreach (var index in indexes.Skip(1))
            elements = elements.Zip(values[index].List!.Elements, (element, value) => Set(element, index, value));
        return elements;
    }

    private static PlaceholderValue[] Set(PlaceholderValue[] values, int index, PlaceholderValue value)
    {
        values[index] = value;
        return values;
    }

    private static PlaceholderValue[] Merge(PlaceholderValue[] combination, PlaceholderValue[] element, int[] indexes)
    {
        PlaceholderValue[] merged = [.. combination];
        foreach (var index in indexes)
            merged[index] = element[index];
        return merged;
    }

    /// <summary>Compares combinations by their text. A value that is absent differs from one that is unreadable, and from an empty list.</summary>
    private sealed class TextComparer : IEqualityComparer<PlaceholderValue[]>
    {
        public static readonly TextComparer Instance = new();

        public bool Equals(PlaceholderValue[]? x, PlaceholderValue[]? y) => x!.Select(GetKey).SequenceEqual(y!.Select(GetKey));

        public int GetHashCode(PlaceholderValue[] values) => values.Aggregate(0, static (hash, value) => HashCode.Combine(hash, value.Text));

        private static (string? Text, bool IsMissing, bool IsAbsent) GetKey(PlaceholderValue value) => (value.Text, value.IsMissing, value.IsAbsent);
    }
}
