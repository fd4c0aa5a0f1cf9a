using System.Diagnostics;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>Lets multiple processes start a turn at the same <see cref="Stopwatch"/> timestamp.</summary>
internal static class SharedStart
{
    // This is enough time for every process to receive its request.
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
