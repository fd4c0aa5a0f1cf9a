using System.Diagnostics;
using RedisLocking.Benchmarks.Bursts;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Outages;
using RedisLocking.Benchmarks.Reporting;
using RedisLocking.TestSupport;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Measures an application on one core that receives more sign-ups than it can serve, while Redis is healthy.</summary>
internal sealed class BurstScenario : IScenario
{
    private const int BurstRate = 30;

    public string Name => "burst";

    public string Summary => "more sign-ups than one core can serve, while Redis is healthy";

    public TimeSpan EstimatedDuration => TimeSpan.FromMinutes(12);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        using var cores = new CoreAssignment();
        foreach (var burst in CreateCases(run).Where(burst => run.Options.IncludesCase(burst.Title)))
        {
            var measurement = new Measurement(Name, burst.Title, "served");
            foreach (var guard in burst.Guards)
                await AddRowAsync(measurement, burst, guard, cores, run.Stop);
            yield return measurement;
        }
    }

    private static BurstCase[] CreateCases(BenchmarkRun run)
    {
        var burstDuration = run.GetTurnDuration(seconds: 4, quickSeconds: 0.2);
        var overloadDuration = run.GetTurnDuration(seconds: 60, quickSeconds: 1);
        var overloadRate = (int)Math.Ceiling(2 * MeasureHashesPerSecond());
        SignUpGuard[] basicGuards = [SignUpGuard.None, SignUpGuard.Mutex];
        return
        [
            new("hashing", SignUpWork.Hashing, BurstRate, burstDuration),
            new("blocking", SignUpWork.Blocking, BurstRate, burstDuration),
            new("double clicks", SignUpWork.Hashing, BurstRate, burstDuration) { Clicks = 2 },
            new("new instance", SignUpWork.Hashing, BurstRate, burstDuration) { IsCold = true, Guards = [.. basicGuards, SignUpGuard.Peer] },
            new("overload", SignUpWork.Hashing, overloadRate, overloadDuration) { Guards = basicGuards },
        ];
    }

    private static double MeasureHashesPerSecond()
    {
        const int HashCount = 20;
        UserTable.HashPassword();
        var clock = Stopwatch.StartNew();
        for (var hash = 0; hash < HashCount; hash++)
            UserTable.HashPassword();
        return HashCount / clock.Elapsed.TotalSeconds;
    }

    private static string GetLabel(SignUpGuard guard) => guard switch
    {
        SignUpGuard.None => "no lock",
        SignUpGuard.Mutex => "[Locked]",
        SignUpGuard.Permit => "[Locked], permit",
        SignUpGuard.TwoNames => "[Locked], two names",
        SignUpGuard.MediatR => "MediatR",
        SignUpGuard.Idempotent => "[Idempotent]",
        SignUpGuard.Peer => "DistributedLock",
        _ => throw new ArgumentOutOfRangeException(nameof(guard)),
    };

    private static async Task AddRowAsync(Measurement measurement, BurstCase burst, SignUpGuard guard, CoreAssignment cores, CancellationToken stop)
    {
        await using var redis = await RedisServer.StartAsync();
        string[] program =
            [typeof(SignUpApp).Assembly.Location, SignUpApp.Verb, $"{guard}", $"{burst.Work}", $"--ConnectionStrings:Redis={redis.ConnectionString}"];
        await using var app = new AppProcess(program, cores, savedLogPath: null);
        using var trial = new BurstTrial(burst, redis, app, stop);
        var (served, figures) = await trial.RunAsync();
        measurement.Add(GetLabel(guard), [served], figures);
    }
}
