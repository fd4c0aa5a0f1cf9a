using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;

namespace RedisLocking.Diagnostics;

/// <summary>Starts each counter series at 0, because a monitoring system detects no increase in a series whose first value is already positive.</summary>
/// <remarks>
/// A listener misses measurements from before it started, and a host creates its services before it starts OpenTelemetry. The zeros are
/// therefore written whenever a listener collects, by an observable instrument that reports no values itself.
/// </remarks>
internal static class ZeroCounts
{
    private const string InstrumentName = "redislocking.zero_counts";

    // Each meter is registered only once, because a factory returns the same meter to all providers, and the meter never releases a callback.
    private static readonly ConditionalWeakTable<Meter, Action> Registered = [];

    /// <summary>Registers a callback that runs whenever a listener collects the meter's observable instruments.</summary>
    /// <param name="meter">The meter of the counters. Only its first registration takes effect.</param>
    /// <param name="addZeros">Adds 0 to each series.</param>
    public static void Register(Meter meter, Action addZeros)
    {
        if (Registered.TryAdd(meter, addZeros))
            meter.CreateObservableGauge(InstrumentName, Observe, description: "Has no values. It starts the counters of this meter at 0.");

        IEnumerable<Measurement<int>> Observe()
        {
            addZeros();
            return [];
        }
    }
}
