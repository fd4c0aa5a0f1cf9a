namespace RedisLocking.Timing;

/// <summary>Records the recent periods in which a work item waited for a thread. The periods don't overlap. This class isn't thread-safe.</summary>
internal sealed class DelayHistory
{
    // The maximum of OperationDeadline, which is the longest period that is queried.
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(1);

    private readonly List<(TimeSpan Start, TimeSpan End)> _delays = [];

    /// <summary>Adds a delay that follows all previous ones.</summary>
    public void Add(TimeSpan start, TimeSpan end)
    {
        _delays.RemoveAll(delay => delay.End < end - Retention);
        _delays.Add((start, end));
    }

    /// <summary>Returns how much of the time after <paramref name="since"/> belongs to a delay.</summary>
    public TimeSpan GetTotal(TimeSpan since)
    {
        var total = TimeSpan.Zero;
        for (var index = _delays.Count - 1; index >= 0 && _delays[index].End > since; index--)
        {
            var (start, end) = _delays[index];
            total += end - (start > since ? start : since);
        }

        return total;
    }
}
