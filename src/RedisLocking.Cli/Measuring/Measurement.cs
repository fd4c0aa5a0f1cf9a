using System.Text.Json.Serialization;
using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Measuring;

/// <summary>Represents the result of <c>bench</c>. Durations are in seconds.</summary>
/// <param name="RoundTrip">The time from sending a command to receiving its reply.</param>
/// <param name="HandOff">The time from the release on one connection to the acquisition on the other.</param>
/// <param name="ShortestTtl">The minimum recommended TTL. With a shorter one, late replies can cause a lease to be lost.</param>
internal sealed record Measurement(Percentiles RoundTrip, Percentiles HandOff, double ShortestTtl)
{
    // The number of slow (p99) round trips that must fit in the TTL. A renewal is due after a third of the TTL, which leaves time for twenty of them.
    private const int SlowRoundTrips = 30;

    // Common TTLs, in seconds. Below a second, the pauses of a busy machine matter more than the store's latency.
    private static readonly double[] CommonTtls = [1, 2, 5, 10, 30, 60, 300, 900, 3600];

    public static Measurement Create(List<TimeSpan> roundTrips, List<TimeSpan> handOffs)
    {
        var roundTrip = Percentiles.From(roundTrips);
        return new(roundTrip, Percentiles.From(handOffs), GetMinTtl(roundTrip.P99));
    }

    /// <summary>Gets the text for a terminal.</summary>
    [JsonIgnore]
    public string Text =>
        $"""
        round trip  p50 {FormatSeconds(RoundTrip.P50)}, p99 {FormatSeconds(RoundTrip.P99)} ({RoundTrip.Count} renewals)
        handoff     p50 {FormatSeconds(HandOff.P50)}, p99 {FormatSeconds(HandOff.P99)} ({HandOff.Count}, from one connection's release to the other's lease)
        TTL         {DurationText.Format(TimeSpan.FromSeconds(ShortestTtl))} or longer: at least 30 times the p99 round trip, to allow for retries.
                    The default of 30s suits most jobs. A shorter TTL releases the lock sooner after a crash, and loses it sooner in an outage.
                    In production, do not go below 3s, because one slow call can take 2s.
        """;

    /// <summary>Returns the shortest common TTL that is long enough for the given round-trip time, or else the longest. Both are in seconds.</summary>
    public static double GetMinTtl(double slowRoundTrip) => CommonTtls.FirstOrDefault(ttl => ttl >= SlowRoundTrips * slowRoundTrip, CommonTtls[^1]);

    private static string FormatSeconds(double seconds) => DurationText.FormatRounded(TimeSpan.FromSeconds(seconds));
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(Measurement))]
internal sealed partial class MeasurementJson : JsonSerializerContext;
