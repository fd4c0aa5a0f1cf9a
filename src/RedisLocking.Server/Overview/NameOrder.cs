namespace RedisLocking.Server.Overview;

/// <summary>Compares names in natural order: <c>order:9</c> precedes <c>order:10</c>, and case only breaks ties.</summary>
internal static class NameOrder
{
    public static int Compare(string x, string y)
    {
        // Skip the common prefix, except for its trailing digits, because a number must be compared as a whole.
        var start = x.AsSpan().CommonPrefixLength(y);
        while (start > 0 && char.IsAsciiDigit(x[start - 1]))
            start--;
        var left = x.AsSpan(start);
        var right = y.AsSpan(start);
        while (left.Length > 0 && right.Length > 0)
        {
            int difference;
            if (char.IsAsciiDigit(left[0]) && char.IsAsciiDigit(right[0]))
            {
                var leftDigits = GetLeadingDigits(left);
                var rightDigits = GetLeadingDigits(right);
                difference = CompareNumbers(leftDigits, rightDigits);
                left = left[leftDigits.Length..];
                right = right[rightDigits.Length..];
            }
            else
            {
                difference = char.ToUpperInvariant(left[0]) - char.ToUpperInvariant(right[0]);
                left = left[1..];
                right = right[1..];
            }

            if (difference != 0)
                return difference;
        }

        return left.Length != right.Length ? left.Length - right.Length : string.CompareOrdinal(x, y);
    }

    private static int CompareNumbers(ReadOnlySpan<char> x, ReadOnlySpan<char> y)
    {
        x = x.TrimStart('0');
        y = y.TrimStart('0');
        return x.Length != y.Length ? x.Length - y.Length : x.SequenceCompareTo(y);
    }

    private static ReadOnlySpan<char> GetLeadingDigits(ReadOnlySpan<char> text)
    {
        var end = text.IndexOfAnyExceptInRange('0', '9');
        return end < 0 ? text : text[..end];
    }
}
