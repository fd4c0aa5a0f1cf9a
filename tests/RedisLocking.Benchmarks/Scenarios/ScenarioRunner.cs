using System.Diagnostics;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Reporting;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Runs scenarios sequentially, and continues if one fails.</summary>
/// <param name="run">The shared state.</param>
/// <param name="report">The report that prints the measurements.</param>
/// <param name="page">The optional page to update. The tables of a failed scenario are left unchanged.</param>
/// <param name="progress">The writer for progress and error messages.</param>
internal sealed class ScenarioRunner(BenchmarkRun run, IReport report, ResultPage? page, TextWriter progress)
{
    /// <summary>Runs the scenarios and returns whether all of them succeeded.</summary>
    public async Task<bool> RunAsync(IEnumerable<IScenario> scenarios)
    {
        var description = await RunDescription.ReadAsync(run);
        await progress.WriteLineAsync(description);

        var times = new List<string>();
        var startedAt = Stopwatch.GetTimestamp();
        var allSucceeded = true;
        foreach (var scenario in scenarios)
        {
            var scenarioStartedAt = Stopwatch.GetTimestamp();
            var succeeded = await TryRunAsync(scenario, description);
            allSucceeded &= succeeded;
            times.Add($"{scenario.Name} {FormatElapsedTime(scenarioStartedAt)}");
        }

        await progress.WriteLineAsync($"Measured in {FormatElapsedTime(startedAt)}: {string.Join(", ", times)}.");
        return allSucceeded;
    }

    private static string FormatElapsedTime(long since) => $"{Stopwatch.GetElapsedTime(since).TotalSeconds:N0} s";

    private async Task<bool> TryRunAsync(IScenario scenario, string description)
    {
        var measurements = new List<Measurement>();
        report.Begin(scenario.Name);
        try
        {
            await foreach (var measurement in scenario.RunAsync(run))
            {
                measurements.Add(measurement);
                report.Add(measurement);
            }

            if (measurements.Count == 0 && run.Options.Case is { } title)
            {
                await progress.WriteLineAsync($"{scenario.Name} has no case '{title}'. Specify a title from the first column of its results.");
                return false;
            }

            page?.Save(scenario.Name, measurements, description);
            return true;
        }
        catch (Exception failure) when (!run.Stop.IsCancellationRequested)
        {
            await progress.WriteLineAsync($"{scenario.Name} failed: {failure}");
            return false;
        }
        finally
        {
            report.End(scenario.Name, measurements);
        }
    }
}
