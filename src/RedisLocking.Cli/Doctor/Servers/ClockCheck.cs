using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Doctor;

/// <summary>Compares the clocks of the servers with each other and with this machine's clock. Differences within the measurement error are ignored.</summary>
internal static class ClockCheck
{
    private const string Advice = "Run NTP on all machines, and configure it to slew the clock instead of stepping it.";

    // NTP keeps clocks within tens of milliseconds. This value equals the margin for clock drift (5%) of a lease with a 10-second TTL.
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(500);

    public static Verdict Check(IReadOnlyList<Node> nodes)
    {
        var known = nodes
            .Where(node => node.Clock is not null)
            .Select(node => (node.Address, Offset: node.Clock!.Value))
            .ToList();
        if (known.Count == 0)
            return CreateUnknownVerdict(nodes[0]);

        var leading = known.MaxBy(node => node.Offset.MinAhead);
        var lagging = known.MinBy(node => node.Offset.MaxAhead);
        if (leading.Offset.MinAhead - lagging.Offset.MaxAhead > Tolerance)
        {
            var difference = leading.Offset.Ahead - lagging.Offset.Ahead;
            return Verdict.Warning(
                $"The clock of {leading.Address} is {DurationText.FormatRounded(difference)} ahead of the clock of {lagging.Address}. "
                + "After a failover, locks can expire early and fencing tokens can decrease.",
                Advice);
        }

        var (address, offset) = known.MaxBy(node => node.Offset.MinDifference);
        if (offset.MinDifference > Tolerance)
        {
            var direction = offset.Ahead > TimeSpan.Zero ? "ahead of" : "behind";
            return Verdict.Warning(
                $"The clock of {address} is {DurationText.FormatRounded(offset.Ahead.Duration())} {direction} this machine's. "
                + "If the server's clock jumps forward, locks expire early.",
                Advice);
        }

        if (nodes.FirstOrDefault(node => node.Clock is null) is { } unmeasured)
            return CreateUnknownVerdict(unmeasured);

        var maxOffset = known.Max(node => node.Offset.MaxDifference);
        var subject = known.Count == 1 ? "The server is" : "All servers are";
        return Verdict.Ok($"{subject} within {DurationText.FormatRounded(maxOffset)} of this machine.");
    }

    private static Verdict CreateUnknownVerdict(Node node) =>
        Verdict.Unknown($"{node.Address} does not allow TIME.", "Allow +time, or check with the operator of the server that NTP synchronizes its clock.");
}
