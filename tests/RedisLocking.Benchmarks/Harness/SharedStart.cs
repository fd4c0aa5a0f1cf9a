using System.Diagnostics;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>Lets multiple processes start a turn at the same <see cref="Stopwatch"/> timestamp.</summary>
internal static class SharedStart
{
    // This is enough time for every process to receive its request.
    private static readonly TimeSpan LeadTime = TimeSpan.FromMilliseconds(100);

    public static long GetStartTimestamp() => Add(Stopwatch.GetTimestamp(), LeadTime);

    public static long Add(long timestamp, TimeSpan time) => timestamp + (long)(time.TotalSeconds * Stopwatch.Frequency);

    public static TimeSpan TimeUntil(long timestamp) => Stopwatch.GetElapsedTime(Math.Min(Stopwatch.GetTimestamp(), timestamp), timestamp);

    public static async Task WaitAsync(long timestamp, CancellationToken cancellationToken)
    {
        while (Stopwatch.GetTimestamp() < timestamp)
            await Task.Delay(TimeUntil(timestamp) + TimeSpan.FromMilliseconds(1), cancellationToken);
    }
}
