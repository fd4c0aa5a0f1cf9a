using System.Globalization;
using RedisLocking.TestSupport;

namespace RedisLocking.TestWorker.Starvation;

/// <summary>Reports a lost lease to the test that started this process.</summary>
internal static class LossReport
{
    /// <summary>Prints <c>lost NAME TIMESTAMP PAUSE</c>, where PAUSE is the longest time for which this process was paused.</summary>
    public static void Print(string name, PauseDetector pauses) =>
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"lost {name} {TimeProvider.System.GetTimestamp()} {pauses.GetMaxPause()}"));
}
