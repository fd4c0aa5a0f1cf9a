using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Doctor;

/// <summary>Checks the round-trip time to the slowest primary.</summary>
internal static class LatencyCheck
{
    // Round trips inside a region take a few milliseconds.
    private static readonly TimeSpan WarningThreshold = TimeSpan.FromMilliseconds(50);

    public static Verdict Check(IReadOnlyList<Node> primaries)
    {
        var slowest = primaries.MaxBy(GetMedian)!;
        var target = primaries.Count > 1 ? $" to {slowest.Address}, the slowest primary," : "";
        var summary = $"A round trip{target} takes {DurationText.FormatRounded(GetMedian(slowest))} "
            + $"(the longest of {slowest.RoundTrips.Count}: {DurationText.FormatRounded(slowest.RoundTrips[^1])}).";
        return GetMedian(slowest) > WarningThreshold
            ? Verdict.Warning(
                $"{summary} Each acquire and each release takes at least that long.",
                "Run the lock holders closer to the server. 'redislock bench' recommends a TTL.")
            : Verdict.Ok(summary);
    }

    private static TimeSpan GetMedian(Node node) => node.RoundTrips[node.RoundTrips.Count / 2];
}
