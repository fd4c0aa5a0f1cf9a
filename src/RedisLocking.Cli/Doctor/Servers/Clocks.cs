using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Doctor;

/// <summary>Compares the clocks of the servers with each other and with this machine's clock. Differences within the measurement error are ignored.</summary>
internal static class Clocks
{
    private const string Cure = "Run NTP on all machines, set to slew and not to step.";

    // NTP keeps clocks within tens of milliseconds. This value is the clock margin of a 10-second TTL.
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(500);

    public static Verdict Check(IReadOnlyList<Node> nodes)
    {
        var known = nodes.Where(node => node.Clock is not null).Select(node => (node.Address, Offset: node.Clock!.Value)).ToList();
        if (known.Count == 0)
            return Untold(nodes[0]);

        var first = known.MaxBy(node => node.Offset.Ahead - node.Offset.Error);
        var last = known.MinBy(node => node.Offset.Ahead + node.Offset.Error);
        var apart = first.Offset.Ahead - last.Offset.Ahead;
        if (apart - first.Offset.Error - last.Offset.Error > Tolerance)
        {
            return Verdict.Warning(
                $"The clock of {first.Address} is {DurationText.Rounded(apart)} ahead of the clock of {last.Address}. "
                + "After a failover, locks can expire early and fencing tokens can decrease.",
                Cure);
        }

        var (address, offset) = known.MaxBy(node => node.Offset.Ahead.Duration() - node.Offset.Error);
        if (offset.Ahead.Duration() - offset.Error > Tolerance)
        {
            var direction = offset.Ahead > TimeSpan.Zero ? "ahead of" : "behind";
            return Verdict.Warning(
                $"The clock of {address} is {DurationText.Rounded(offset.Ahead.Duration())} {direction} this machine's. "
                + "If the server's clock jumps forward, locks expire early.",
                Cure);
        }

        if (nodes.FirstOrDefault(node => node.Clock is null) is { } unmeasured)
            return Untold(unmeasured);

        var maxOffset = known.Max(node => node.Offset.Ahead.Duration() + node.Offset.Error);
        var subject = known.Count == 1 ? "The server is" : "All servers are";
        return Verdict.Ok($"{subject} within {DurationText.Rounded(maxOffset)} of this machine.");
    }

    private static Verdict Untold(Node node) =>
        Verdict.Unknown($"{node.Address} does not allow TIME.", "Allow +time, or check with the operator of the server that NTP synchronizes its clock.");
}
