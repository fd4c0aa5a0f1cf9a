using System.Globalization;

namespace RedisLocking.Cli.Doctor;

/// <summary>Checks that a server has memory available for more locks.</summary>
internal static class MemoryCheck
{
    public const string Advice = "Raise maxmemory, or delete data that is no longer needed.";

    // The Helm chart's memory alert becomes critical at this percentage of maxmemory. Usage of up to 75% is normal, because the chart's embedded Redis
    // allows stored values to use that much.
    private const int NearlyFullPercent = 90;

    public static Verdict Check(Node node)
    {
        if (node.Info.Count == 0)
            return Verdict.Unknown("INFO does not report how much memory is in use.", "Look it up in the metrics of your server or service.");
        var limit = node.MemoryLimit ?? 0;
        if (limit <= 0)
            return Verdict.Ok("The server reports no memory limit.");

        if (Node.ParseNumber(node.Info.GetValueOrDefault("used_memory")) is not { } allocated)
            return Verdict.Skipped("The server does not report the memory in use.");

        // Redis excludes its replication and AOF buffers when it compares the usage with maxmemory, so exclude them here too.
        var buffers = Node.ParseNumber(node.Info.GetValueOrDefault("mem_not_counted_for_evict")) ?? 0;
        var used = allocated - buffers;
        var percent = used * 100 / limit;
        var usage = string.Create(CultureInfo.InvariantCulture, $"{percent} % of maxmemory ({limit / 1024.0 / 1024:0.#} MB) is in use.");
        if (percent < NearlyFullPercent)
            return Verdict.Ok($"Less than {NearlyFullPercent} % of maxmemory is in use.");
        if (node.EvictionPolicy is not (null or "noeviction"))
            return Verdict.Warning($"{usage} At the limit, the server evicts keys.", Advice);
        if (!node.IsPrimary)
            return Verdict.Warning($"{usage} If this replica is promoted, no lock can be acquired at the limit.", Advice);
        return used > limit
            ? Verdict.Failed($"{usage} No lock can be acquired.", Advice)
            : Verdict.Warning($"{usage} At the limit, no lock can be acquired.", Advice);
    }
}
