using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>
/// Delivers each item in order after a fixed delay, regardless of how many are pending. It sleeps on a dedicated thread, because .NET timers
/// can be milliseconds late and spinning would take a core from the benchmark.
/// </summary>
internal sealed class DelayLine<T> : IDisposable
{
    private readonly BlockingCollection<(long StartsAt, T Item)> _items = [];
    private readonly Thread _thread;

    public DelayLine(TimeSpan delay, Action<T> deliver)
    {
        _thread = new Thread(() =>
        {
            foreach (var (startsAt, item) in _items.GetConsumingEnumerable())
            {
                var remaining = delay - Stopwatch.GetElapsedTime(startsAt);
                while (remaining > TimeSpan.Zero)
                {
                    ShortSleep.For(remaining);
                    remaining = delay - Stopwatch.GetElapsedTime(startsAt);
                }

                deliver(item);
            }
        });
        _thread.IsBackground = true;
        _thread.Start();
    }

    public void Add(T item) => Add(item, Stopwatch.GetTimestamp());

    /// <summary>Adds an item whose delay starts at a <see cref="Stopwatch"/> timestamp, which can be in the future.</summary>
    public void Add(T item, long startsAt) => _items.Add((startsAt, item));

    /// <summary>Waits until all items are delivered.</summary>
    public void Dispose()
    {
        _items.CompleteAdding();
        _thread.Join();
        _items.Dispose();
    }
}

/// <summary>Sleeps with sub-millisecond precision. Windows doesn't support that, so there it only yields and the caller spins.</summary>
internal static partial class ShortSleep
{
    public static void For(TimeSpan time)
    {
        if (OperatingSystem.IsWindows())
            Thread.Yield();
        else
            _ = Sleep((uint)Math.Ceiling(time.TotalMicroseconds));
    }

    [LibraryImport("libc", EntryPoint = "usleep")]
    private static partial int Sleep(uint microseconds);
}
