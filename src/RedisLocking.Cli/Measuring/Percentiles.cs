namespace RedisLocking.Cli.Measuring;

/// <summary>Represents the count and percentiles of measured durations, in seconds.</summary>
internal sealed record Percentiles(int Count, double P50, double P99)
{
    /// <summary>Sorts the durations and calculates their percentiles.</summary>
    /// <exception cref="InvalidOperationException">Nothing was measured.</exception>
    public static Percentiles From(List<TimeSpan> times)
    {
        if (times.Count == 0)
            throw new InvalidOperationException("Nothing was measured.");
        times.Sort();
        return new(times.Count, GetPercentile(times, 0.5), GetPercentile(times, 0.99));
    }

    // Use the nearest-rank method, so that the result is always a measured value.
    private static double GetPercentile(List<TimeSpan> sorted, double fraction)
    {
        var rank = Math.Max((int)Math.Ceiling(fraction * sorted.Count), 1);
        return sorted[rank - 1].TotalSeconds;
    }
}
