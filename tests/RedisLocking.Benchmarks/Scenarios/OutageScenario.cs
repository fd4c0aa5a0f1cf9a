using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Outages;
using RedisLocking.Benchmarks.Reporting;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Measures an application on one core while Redis is unavailable and requests continue to arrive at a constant rate.</summary>
/// <param name="progress">The writer that receives each row as soon as it's measured.</param>
internal sealed class OutageScenario(TextWriter progress) : IScenario
{
    public const string ScenarioName = "outage";

    private const int QuickRate = 50;

    public string Name => ScenarioName;

    public string Summary => "a Redis outage while requests arrive at a constant rate";

    public TimeSpan EstimatedDuration => TimeSpan.FromMinutes(9);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        var options = run.Options.Outage;
        var warmUp = options.WarmUp ?? run.GetTurnDuration(seconds: 20, quickSeconds: 4);
        var downtime = options.Downtime ?? run.GetTurnDuration(seconds: 9, quickSeconds: 4);
        var steadyPeriod = run.GetTurnDuration(seconds: 5, quickSeconds: 1);
        if (options.LogDirectory is not null)
            Directory.CreateDirectory(options.LogDirectory);

        using var cores = new CoreAssignment();
        foreach (var fault in options.Faults)
        {
            foreach (var (rate, workloads) in GroupByRate(run))
            {
                var outage = new OutageCase(fault, rate, warmUp, downtime, steadyPeriod);
                var measurement = new Measurement(Name, outage.Title, "recovery s");
                foreach (var workload in workloads)
                    await AddRowAsync(measurement, outage, workload, cores, run);
                yield return measurement;
            }
        }
    }

    // If the peer is selected, it runs once at each rate of the other workloads.
    private static IEnumerable<(int Rate, IEnumerable<Workload> Workloads)> GroupByRate(BenchmarkRun run)
    {
        var selected = run.Options.Outage.Workloads;
        var peer = selected.Intersect([Workload.Peer]);
        return selected.Except(peer)
            .DefaultIfEmpty(Workload.Peer)
            .GroupBy(workload => run.Options.Outage.Rate ?? GetDefaultRate(workload, run.Options.Quick))
            .Select(group => (group.Key, group.Union(peer)));
    }

    private static int GetDefaultRate(Workload workload, bool isQuick) => workload switch
    {
        _ when isQuick => QuickRate,
        Workload.Idempotent or Workload.Service => 500,
        _ => 1_000,
    };

    private static string GetLabel(Workload workload) => workload switch
    {
        Workload.Locked => "[Locked]",
        Workload.Idempotent => "[Idempotent]",
        Workload.MediatR => "MediatR",
        Workload.Store => "versioned store",
        Workload.Multiplexer => "[Locked], application-managed client",
        Workload.Service => "lock service",
        Workload.Peer => "DistributedLock",
        _ => throw new ArgumentOutOfRangeException(nameof(workload)),
    };

    private static string[] GetProgram(Workload workload, string redis) => workload is Workload.Service
        ? ServiceProcess.GetArguments(redis)
        : [typeof(OutageApp).Assembly.Location, OutageApp.Verb, workload.ToString(), $"--ConnectionStrings:Redis={redis}"];

    private async Task AddRowAsync(Measurement measurement, OutageCase outage, Workload workload, CoreAssignment cores, BenchmarkRun run)
    {
        var label = GetLabel(workload);
        var logPath = run.Options.Outage.LogDirectory is { } directory ? Path.Combine(directory, outage.GetLogFileName(workload)) : null;
        await using var redis = await FaultyRedis.StartAsync(outage.Fault);
        await using var app = new AppProcess(GetProgram(workload, redis.ConnectionString), cores, logPath);
        await progress.WriteLineAsync($"  {outage.Title}, {label}: process {app.Id}");

        using var trial = new OutageTrial(outage, workload, redis, app, run.Stop);
        await trial.RunAsync();
        measurement.Add(label, [trial.RecoverySeconds], [.. trial.Figures]);

        var recovery = double.IsFinite(trial.RecoverySeconds) ? $"{measurement.Unit}: {trial.RecoverySeconds:0.##}" : "not recovered";
        var figures = trial.Figures.Select(figure => $"{figure.Name}: {figure.Value:0.##}");
        await progress.WriteLineAsync($"    {recovery}; {string.Join("; ", figures)}");
    }
}
