namespace RedisLocking.Benchmarks.Harness;

internal static class Statistics
{
    public static double Median(this IEnumerable<double> values) => values.Percentile(0.5);

    public static double Median<T>(this IEnumerable<T> values, Func<T, double> selector) => values.Select(selector).Median();

    /// <summary>Returns a percentile, using linear interpolation between adjacent values. The fraction is from 0 to 1.</summary>
    public static double Percentile(this IEnumerable<double> values, double fraction)
    {
        var sorted = values.Order().ToArray();
        if (sorted.Length == 0)
            throw new InvalidOperationException("Cannot compute a percentile without samples.");

        var position = fraction * (sorted.Length - 1);
        var below = (int)position;
        var above = Math.Min(below + 1, sorted.Length - 1);
        return sorted[below] + ((position - below) * (sorted[above] - sorted[below]));
    }
}
