using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>
/// Delivers each item a fixed time after it was added, in order, however many are on their way. It has a thread of its own, because the
/// timers of .NET can be several milliseconds late, and because spinning would take a core from what is measured.
/// </summary>
internal sealed class DelayLine<T> : IDisposable
{
    private readonly BlockingCollection<(long AddedAt, T Item)> _items = [];
    private readonly Thread _thread;

    public DelayLine(TimeSpan delay, Action<T> deliver)
    {
        _thread = new Thread(() =>
        {
            foreach (var (addedAt, item) in _items.GetConsumingEnumerable())
            {
                while (delay - Stopwatch.GetElapsedTime(addedAt) is { Ticks: > 0 } left)
                    ShortSleep.For(left);
                deliver(item);
            }
        });
        _thread.IsBackground = true;
        _thread.Start();
    }

    public void Add(T item) => _items.Add((Stopwatch.GetTimestamp(), item));

    /// <summary>Returns when all items are delivered.</summary>
    public void Dispose()
    {
        _items.CompleteAdding();
        _thread.Join();
        _items.Dispose();
    }
}

/// <summary>Sleeps for less than a millisecond. Windows cannot, so there it only yields, and the caller spins.</summary>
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
