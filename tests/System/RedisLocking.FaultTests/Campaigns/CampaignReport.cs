using RedisLocking.FaultTests.Campaigns.Workers;
using RedisLocking.FaultTests.Histories;
using RedisLocking.FaultTests.Timelines;

namespace RedisLocking.FaultTests.Campaigns;

/// <summary>Represents the results of a campaign.</summary>
internal sealed record CampaignReport(
    CampaignPlan Plan,
    Verdict Verdict,
    IReadOnlyList<HistoryEvent> Events,
    IReadOnlyList<ResourceUsage> Processes,
    ServerStatistics Servers,
    IReadOnlyList<string> ChannelsAtEnd)
{
    private const int MaxViolationsShown = 3;

    /// <summary>Gets a value indicating whether there were no violations and no leftover subscriptions.</summary>
    public bool IsClean => Verdict.IsClean && ChannelsAtEnd.Count == 0;

    /// <summary>Returns the summary counts, the first violations of each check, and the paths of their timeline images.</summary>
    public override string ToString()
    {
        List<string> lines = [$"{Plan}: {Verdict.Violations.Count} violations; {Verdict.Counts}", $"  {Servers}; {SummarizeProcesses()}"];
        if (ChannelsAtEnd.Count > 0)
            lines.Add($"  subscribers remain on {string.Join(", ", ChannelsAtEnd)}");
        var byCheck = Verdict.Violations.OrderBy(item => item.Excerpt.Count).ToLookup(item => item.Check);
        lines.AddRange(byCheck.Select(check => $"  {check.Count()} violations of \"{check.Key}\""));
        foreach (var (number, violation) in byCheck.SelectMany(check => check.Take(MaxViolationsShown)).Index())
            lines.Add($"{violation}{Environment.NewLine}  the picture: {Draw(violation, number)}");
        return string.Join(Environment.NewLine, lines);
    }

    private string Draw(Violation violation, int number)
    {
        var folder = Directory.CreateDirectory(Path.Combine(AppContext.BaseDirectory, "campaigns")).FullName;
        var file = Path.Combine(folder, FormattableString.Invariant($"{Plan.Topology}-{Plan.Seed}-{number}.svg").Replace(' ', '-'));
        File.WriteAllText(file, Timeline.Draw($"{violation.Check}: {violation.Message} ({Plan})", violation.Excerpt));
        File.WriteAllLines(Path.ChangeExtension(file, ".txt"), Events.OrderBy(item => item.At).Select(item => item.ToString()));
        return file;
    }

    // Summarizes steady-state resource usage. The first quarter of each process's samples is skipped, because it includes JIT compilation and connecting.
    private string SummarizeProcesses()
    {
        var settled = Processes
            .GroupBy(item => item.Process)
            .SelectMany(process => process.OrderBy(item => item.At).Skip(process.Count() / 4))
            .ToList();
        if (settled.Count == 0)
            return "no process ran long enough to report its resource usage";

        var maxThreads = settled.Max(item => item.Threads);
        var maxTimers = settled.Max(item => item.Timers);
        var earlyHeap = GetMedianHeapMegabytes(settled, late: false);
        var lateHeap = GetMedianHeapMegabytes(settled, late: true);
        return FormattableString.Invariant($"threads up to {maxThreads}, timers up to {maxTimers}, median heap {earlyHeap:0.0} MB, then {lateHeap:0.0} MB");
    }

    private static double GetMedianHeapMegabytes(List<ResourceUsage> samples, bool late)
    {
        var ordered = samples.OrderBy(item => item.At).ToList();
        var half = late ? ordered[(ordered.Count / 2)..] : ordered[..((ordered.Count + 1) / 2)];
        return half.Select(item => item.Heap).Order().ElementAt(half.Count / 2) / 1024.0 / 1024.0;
    }
}
