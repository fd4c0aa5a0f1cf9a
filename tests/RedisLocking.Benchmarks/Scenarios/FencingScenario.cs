using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Reporting;
using RedisLocking.TestSupport;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Counts the round trips of a PostgreSQL transaction, with and without fencing.</summary>
internal sealed class FencingScenario : IScenario
{
    public string Name => "fencing";

    public string Summary => "round trips of a fenced transaction on PostgreSQL";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(10);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        await using var postgres = await PostgresServer.StartAsync();
        await using var trips = await FencedRoundTrips.StartAsync(postgres);
        foreach (var (name, fenced, plain) in await trips.CountAsync())
            yield return new Measurement(Name, name, "round trips").Add("fenced", [(double)fenced]).Add("not fenced", [(double)plain]);
    }
}
