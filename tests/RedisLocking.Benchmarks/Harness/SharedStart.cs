using System.Diagnostics;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>The moment at which several processes start a turn, in ticks of <see cref="Stopwatch"/>.</summary>
internal static class SharedStart
{
    // Every process has its request by then.
    private static readonly TimeSpan Ahead = TimeSpan.FromMilliseconds(100);

    public static long Soon() => Add(Stopwatch.GetTimestamp(), Ahead);

    public static long Add(long moment, TimeSpan time) => moment + (long)(time.TotalSeconds * Stopwatch.Frequency);

    public static TimeSpan TimeUntil(long moment) => Stopwatch.GetElapsedTime(Math.Min(Stopwatch.GetTimestamp(), moment), moment);

    public static async Task WaitAsync(long moment, CancellationToken cancellationToken)
    {
        while (Stopwatch.GetTimestamp() < moment)
            await Task.Delay(TimeUntil(moment) + TimeSpan.FromMilliseconds(1), cancellationToken);
    }
}
