using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Reporting;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Represents a benchmark scenario.</summary>
internal interface IScenario
{
    /// <summary>Gets the name that is used on the command line and in the results.</summary>
    string Name { get; }

    /// <summary>Gets a one-line description.</summary>
    string Summary { get; }

    /// <summary>Gets the approximate duration with the default options on two cores.</summary>
    TimeSpan EstimatedDuration { get; }

    IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run);
}
