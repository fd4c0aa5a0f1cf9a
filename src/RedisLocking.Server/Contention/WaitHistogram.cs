namespace RedisLocking.Server.Contention;

/// <summary>
/// Counts durations, each rounded down to two significant digits and to a multiple of 0.1 ms. A quantile therefore never exceeds the longest duration.
/// </summary>
internal sealed class WaitHistogram
{
    private const double UnitsPerSecond = 10_000;

    private readonly Dictionary<long, int> _countsByUnits = [];

    public void Add(double seconds) => Add(RoundDown((long)(seconds * UnitsPerSecond)), count: 1);

    public void Add(WaitHistogram other)
    {
        foreach (var (units, count) in other._countsByUnits)
            Add(units, count);
    }

    /// <summary>Returns the rounded duration, in seconds, that the given fraction of all durations doesn't exceed. Returns 0 if there are none.</summary>
    public double GetQuantile(double fraction)
    {
        var remaining = (int)Math.Ceiling(fraction * _countsByUnits.Values.Sum());
        foreach (var (units, count) in _countsByUnits.OrderBy(pair => pair.Key))
        {
            remaining -= count;
            if (remaining <= 0)
                return units / UnitsPerSecond;
        }

        return 0;
    }

    private void Add(long units, int count) => _countsByUnits[units] = _countsByUnits.GetValueOrDefault(units) + count;

    private static long RoundDown(long units)
    {
        var step = 1L;
        while (units / step >= 100)
            step *= 10;
        return units / step * step;
    }
}
