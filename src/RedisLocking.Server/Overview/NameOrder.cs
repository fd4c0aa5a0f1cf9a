namespace RedisLocking.Server.Overview;

/// <summary>Compares names in natural order: <c>order:9</c> precedes <c>order:10</c>, and case only breaks ties.</summary>
internal static class NameOrder
{
    public static int Compare(string one, string other)
    {
        // Skip the common prefix, except for its trailing digits, because a number must be compared as a whole.
        var start = one.AsSpan().CommonPrefixLength(other);
        while (start > 0 && char.IsAsciiDigit(one[start - 1]))
            start--;
        var left = one.AsSpan(start);
        var right = other.AsSpan(start);
        while (left.Length > 0 && right.Length > 0)
        {
            int difference;
            if (char.IsAsciiDigit(left[0]) && char.IsAsciiDigit(right[0]))
            {
                difference = CompareNumbers(TakeDigits(ref left), TakeDigits(ref right));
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

        return left.Length != right.Length ? left.Length - right.Length : string.CompareOrdinal(one, other);
    }

    private static int CompareNumbers(ReadOnlySpan<char> one, ReadOnlySpan<char> other)
    {
        one = one.TrimStart('0');
        other = other.TrimStart('0');
        return one.Length != other.Length ? one.Length - other.Length : one.SequenceCompareTo(other);
    }

    private static ReadOnlySpan<char> TakeDigits(ref ReadOnlySpan<char> text)
    {
        var end = text.IndexOfAnyExceptInRange('0', '9');
        var digits = end < 0 ? text : text[..end];
        text = text[digits.Length..];
        return digits;
    }
}
