using System.Globalization;

namespace RedisLocking.Cli.Doctor;

/// <summary>Checks that a server has room for more locks.</summary>
internal static class Memory
{
    public const string Cure = "Raise maxmemory, or delete data that is no longer needed.";

    // The chart's alert is critical from here on. Its values alone may use 75 %.
    private const int NearlyFullPercent = 90;

    public static Verdict Check(Node node)
    {
        if (node.Info.Count == 0)
            return Verdict.Unknown("INFO does not tell how much memory is in use.", "Look it up in the metrics of your server or service.");
        if (node.MemoryLimit is not (> 0 and var limit))
            return Verdict.Ok("The server reports no memory limit.");

        // Redis leaves out the buffers for replicas and for its log when it compares with maxmemory.
        var uncounted = Node.Number(node.Info.GetValueOrDefault("mem_not_counted_for_evict")) ?? 0;
        if (Node.Number(node.Info.GetValueOrDefault("used_memory")) - uncounted is not { } used)
            return Verdict.Skipped("The server does not report the memory in use.");

        var percent = used * 100 / limit;
        var usage = string.Create(CultureInfo.InvariantCulture, $"{percent} % of maxmemory ({limit / 1024.0 / 1024:0.#} MB) is in use.");
        return percent < NearlyFullPercent ? Verdict.Ok($"Less than {NearlyFullPercent} % of maxmemory is in use.")
            : node.EvictionPolicy is not (null or "noeviction") ? Verdict.Warning($"{usage} At the limit, the server evicts keys.", Cure)
            : !node.IsPrimary ? Verdict.Warning($"{usage} If this replica is promoted, it grants no lock at the limit.", Cure)
            : used > limit ? Verdict.Failed($"{usage} The server grants no lock.", Cure)
            : Verdict.Warning($"{usage} At the limit, the server grants no lock.", Cure);
    }
}
