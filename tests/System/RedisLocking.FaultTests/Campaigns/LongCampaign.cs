using System.Globalization;

namespace RedisLocking.FaultTests.Campaigns;

/// <summary>Runs a campaign on each topology for an equal share of the time, and then prints a summary table.</summary>
internal static class LongCampaign
{
    private const int UsageExitCode = 2;

    /// <summary>Runs the campaigns that the command line specifies. Returns the exit code.</summary>
    public static async Task<int> RunAsync(string[] options)
    {
        var settings = Parse(options);
        if (settings is null)
            return await PrintUsageAsync();

        var topologies = CampaignTopologies.All.Keys.Where(settings.IncludesTopology).ToList();
        if (topologies.Count == 0)
            return await PrintUsageAsync();

        var reports = new List<CampaignReport>();
        foreach (var topology in topologies)
        {
            var report = await Campaign.RunAsync(new CampaignPlan
            {
                Topology = topology,
                StartServers = CampaignTopologies.All[topology],
                Seed = settings.Seed,
                Length = TimeSpan.FromMinutes(settings.Minutes) / topologies.Count,
                FaultFilter = fault => settings.IncludesFault(fault.Name),
            });
            Console.WriteLine(report);
            reports.Add(report);
        }

        if (reports.TrueForAll(report => report.Verdict.Counts.Faults.Count == 0))
        {
            await Console.Error.WriteLineAsync("No fault was injected. --faults takes parts of the faults' names, for example \"application,late,silent\".");
            return UsageExitCode;
        }

        Console.WriteLine(CampaignTable.Format(reports));
        return reports.TrueForAll(report => report.IsClean) ? 0 : 1;
    }

    private static async Task<int> PrintUsageAsync()
    {
        await Console.Error.WriteLineAsync(
            "Usage: campaign --minutes N --seed S [--topology \"NAME\"] [--faults \"WORD,WORD\"], "
            + $"where NAME is one of: {string.Join(", ", CampaignTopologies.All.Keys)}");
        return UsageExitCode;
    }

    // Parses pairs of a name and a value, such as "--minutes 5 --faults late,silent". Returns null if they're invalid.
    private static Settings? Parse(string[] options)
    {
        var values = options.Chunk(2).ToDictionary(pair => pair[0], pair => pair.ElementAtOrDefault(1));
        var minutesText = values.GetValueOrDefault("--minutes", "60");
        var seedText = values.GetValueOrDefault("--seed", "1");
        var areKnown = values.Keys.All(name => name is "--minutes" or "--seed" or "--topology" or "--faults");
        if (!areKnown)
            return null;
        if (!double.TryParse(minutesText, CultureInfo.InvariantCulture, out var minutes) || minutes is not > 0)
            return null;
        if (!int.TryParse(seedText, CultureInfo.InvariantCulture, out var seed))
            return null;

        var faults = values.GetValueOrDefault("--faults")?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return new Settings(Minutes: minutes, Seed: seed, values.GetValueOrDefault("--topology"), faults);
    }

    private sealed record Settings(double Minutes, int Seed, string? Topology, string[]? FaultWords)
    {
        public bool IncludesTopology(string name) => Topology is null || name == Topology;

        public bool IncludesFault(string name) => FaultWords is null || FaultWords.Any(word => name.Contains(word, StringComparison.OrdinalIgnoreCase));
    }
}
