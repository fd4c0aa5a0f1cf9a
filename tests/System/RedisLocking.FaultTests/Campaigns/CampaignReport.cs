using RedisLocking.FaultTests.Campaigns.Workers;
using RedisLocking.FaultTests.Histories;
using RedisLocking.FaultTests.Timelines;

namespace RedisLocking.FaultTests.Campaigns;

/// <summary>Represents the results of a campaign.</summary>
internal sealed record CampaignReport(
    CampaignPlan Plan,
    Verdict Verdict,
    IReadOnlyList<HistoryEvent> Events,
    IReadOnlyList<ResourceUsage> ResourceSamples,
    ServerStatistics Servers,
    IReadOnlyList<string> ChannelsAtEnd)
{
    private const int MaxViolationsShown = 3;

    /// <summary>Gets a value indicating whether there were no violations and no leftover subscriptions.</summary>
    public bool IsClean => Verdict.IsClean && ChannelsAtEnd.Count == 0;

    /// <summary>Returns the summary counts and the shortest violations of each check. Also writes their timeline images, and includes the paths.</summary>
    public override string ToString()
    {
        List<string> lines = [$"{Plan}: {Verdict.Violations.Count} violations; {Verdict.Counts}", $"  {Servers}; {SummarizeProcesses()}"];
        if (ChannelsAtEnd.Count > 0)
            lines.Add($"  subscribers remain on {string.Join(", ", ChannelsAtEnd)}");
        var byCheck = Verdict.Violations.OrderBy(item => item.Excerpt.Count).ToLookup(item => item.Check);
        lines.AddRange(byCheck.Select(check => $"  {check.Count()} violations of \"{check.Key}\""));
        foreach (var (number, violation) in byCheck.SelectMany(check => check.Take(MaxViolationsShown)).Index())
        {
            var imagePath = WriteTimelineFiles(violation, number);
            lines.Add($"{violation}{Environment.NewLine}  the picture: {imagePath}");
        }

        return string.Join(Environment.NewLine, lines);
    }

    // Writes an image of the violation and a text file with the whole history. Returns the path of the image.
    private string WriteTimelineFiles(Violation violation, int number)
    {
        var folder = Directory.CreateDirectory(Path.Combine(AppContext.BaseDirectory, "campaigns")).FullName;
        var imagePath = Path.Combine(folder, FormattableString.Invariant($"{Plan.Topology}-{Plan.Seed}-{number}.svg").Replace(' ', '-'));
        File.WriteAllText(imagePath, Timeline.Draw($"{violation.Check}: {violation.Message} ({Plan})", violation.Excerpt));
        File.WriteAllLines(Path.ChangeExtension(imagePath, ".txt"), Events.OrderBy(item => item.At).Select(item => item.ToString()));
        return imagePath;
    }

    // Summarizes steady-state resource usage. The first quarter of each process's samples is skipped, because it includes JIT compilation and connecting.
    private string SummarizeProcesses()
    {
        var settled = ResourceSamples
            .GroupBy(item => item.Process)
            .SelectMany(process => process.OrderBy(item => item.At).Skip(process.Count() / 4))
            .ToList();
        if (settled.Count == 0)
            return "no process ran long enough to report its resource usage";

        var maxThreads = settled.Max(item => item.Threads);
        var maxTimers = settled.Max(item => item.Timers);

        // Heap growth between the two halves indicates a leak. If the count is odd, both halves include the middle sample.
        var ordered = settled.OrderBy(item => item.At).ToList();
        var earlyHeap = GetMedianHeapMegabytes(ordered[..((ordered.Count + 1) / 2)]);
        var lateHeap = GetMedianHeapMegabytes(ordered[(ordered.Count / 2)..]);
        return FormattableString.Invariant($"threads up to {maxThreads}, timers up to {maxTimers}, median heap {earlyHeap:0.0} MB, then {lateHeap:0.0} MB");
    }

    private static double GetMedianHeapMegabytes(List<ResourceUsage> samples)
    {
        var medianBytes = samples.Select(item => item.HeapBytes).Order().ElementAt(samples.Count / 2);
        return medianBytes / 1024.0 / 1024.0;
    }
}
