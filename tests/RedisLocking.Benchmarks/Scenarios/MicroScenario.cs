using BenchmarkDotNet.Columns;
using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Diagnosers;
using BenchmarkDotNet.Jobs;
using BenchmarkDotNet.Loggers;
using BenchmarkDotNet.Reports;
using BenchmarkDotNet.Running;
using BenchmarkDotNet.Toolchains.InProcess.NoEmit;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Micro;
using RedisLocking.Benchmarks.Participants;
using Measurement = RedisLocking.Benchmarks.Reporting.Measurement;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Measures in-process operations with BenchmarkDotNet, and compares each with a baseline.</summary>
internal sealed class MicroScenario : IScenario
{
    private static readonly (string Title, string Baseline, Type Benchmarks)[] Cases =
    [
        ("failed acquire, held in the same process", "SemaphoreSlim", typeof(FailedAcquireBenchmarks)),
        ("acquire and release in memory", "SemaphoreSlim", typeof(InMemoryBenchmarks)),
        ("endpoint without a lock", "no middleware", typeof(UnlockedEndpointBenchmarks)),
        ("endpoint with an in-memory lock", "explicit lock, no middleware", typeof(LockedEndpointBenchmarks)),
        ("MediatR request with an in-memory lock", "explicit lock, no behavior", typeof(LockedRequestBenchmarks)),
        ("MediatR request without a lock", "no behavior", typeof(UnlockedRequestBenchmarks)),
    ];

    public string Name => "micro";

    public string Summary => "operations that never leave the process";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(60);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        FailedAcquireBenchmarks.Endpoint = run.Endpoint;
        FailedAcquireBenchmarks.KeyPrefix = run.KeyPrefix;
        var artifacts = Directory.CreateTempSubdirectory("redis-locking-");
        try
        {
            foreach (var (title, baseline, benchmarks) in Cases)
            {
                run.Stop.ThrowIfCancellationRequested();
                var log = new AccumulationLogger();
                var config = CreateConfig(artifacts.FullName, run.Options, log);
                var summary = await Task.Run(() => BenchmarkRunner.Run(benchmarks, config), run.Stop);
                var (time, bytes) = GetResult(summary, "Ours", log);
                var (baselineTime, baselineBytes) = GetResult(summary, "Baseline", log);
                yield return new Measurement(Name, title, "ns")
                    .Add(RedisLockingParticipant.Title, [time], ("bytes", bytes))
                    .Add(baseline, [baselineTime], ("bytes", baselineBytes));
            }
        }
        finally
        {
            artifacts.Delete(recursive: true);
        }
    }

    // Run in this process, because a generated project would inherit this repository's build rules. The toolchain that emits code isn't used
    // because it doesn't await an async setup.
    private static ManualConfig CreateConfig(string artifacts, CommandLine.BenchmarkOptions options, ILogger log)
    {
        var job = options.Quick ? Job.Dry : Job.ShortRun.WithIterationCount(Math.Max(5, options.Rounds));
        return ManualConfig.CreateEmpty()
            .AddJob(job.WithToolchain(InProcessNoEmitToolchain.Instance))
            .AddColumnProvider(DefaultColumnProviders.Instance)
            .AddDiagnoser(MemoryDiagnoser.Default)
            .AddLogger(log)
            .WithArtifactsPath(artifacts);
    }

    private static (double MedianTime, double Bytes) GetResult(Summary summary, string method, AccumulationLogger log)
    {
        var report = summary.Reports.SingleOrDefault(report => report.BenchmarkCase.Descriptor.WorkloadMethod.Name == method);
        if (report is not { Success: true, ResultStatistics: { } statistics })
            throw new InvalidOperationException($"BenchmarkDotNet did not measure {summary.Title}.{method}.{Environment.NewLine}{log.GetLog()}");

        double bytes = report.GcStats.GetBytesAllocatedPerOperation(report.BenchmarkCase) ?? 0;
        return (statistics.Median, bytes);
    }
}
