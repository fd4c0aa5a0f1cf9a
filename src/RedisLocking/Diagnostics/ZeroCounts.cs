using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;

namespace RedisLocking.Diagnostics;

/// <summary>Starts the series of counters at 0. A monitor sees no increase in a series whose first value is 20.</summary>
/// <remarks>
/// A listener misses what was measured before it began, and a host creates its services before it starts OpenTelemetry. So the zeros
/// are written whenever a listener collects, from an observable instrument that has no values of its own.
/// </remarks>
internal static class ZeroCounts
{
    private const string InstrumentName = "redislocking.zero_counts";

    // A factory gives the same meter to all providers, and the meter keeps each callback for as long as it lives.
    private static readonly ConditionalWeakTable<Meter, Action> Registered = [];

    /// <param name="meter">The meter of the counters. Only its first registration counts.</param>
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
