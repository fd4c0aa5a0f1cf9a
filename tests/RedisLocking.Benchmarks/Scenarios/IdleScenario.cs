using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Reporting;
using RedisLocking.Benchmarks.Workers;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>
/// Measures the cost of waiters while no lock is released. Each case has two sites, each a Redis server with a worker process. Both have the same
/// holders, and only one has waiters, so the difference is their cost. All sites are measured concurrently because the measurement is slow.
/// </summary>
internal sealed class IdleScenario : IScenario
{
    public string Name => "idle";

    public string Summary => "10,000 waiters, and a standby candidate, while nothing is released";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(85);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        var waiters = run.Options.Quick ? 500 : 10_000;
        await using var distinct = new IdleCase(run, $"{waiters:N0} on distinct locks", Awaited.DistinctLocks, holders: waiters, waiters);
        await using var semaphore = new IdleCase(run, $"{waiters:N0} on one semaphore", Awaited.OneSemaphore, ParticipantSet.Permits, waiters);
        await using var election = new IdleCase(run, "1 standby candidate", Awaited.Election, holders: 1, waiters: 1);
        IdleCase[] cases = [distinct, semaphore, election];
        foreach (var idleCase in cases)
            await idleCase.StartAsync();

        // Let the waiters settle, because a new waiter polls more often. The window is a multiple of the renewal and polling intervals.
        await Task.Delay(run.GetTurnDuration(seconds: 20, quickSeconds: 1), run.Stop);
        var window = run.GetTurnDuration(seconds: 30, quickSeconds: 2);
        var costs = await Task.WhenAll(cases.Select(idleCase => idleCase.MeasureCostsAsync(window)));
        var freeLocks = await CompareFreeLocksAsync(run, [distinct, semaphore]);

        foreach (var (idleCase, cost) in cases.Zip(costs))
            yield return await ServeWaitersAndReportAsync(idleCase, cost.WithWaiters, cost.WithoutWaiters);
        foreach (var measurement in freeLocks)
            yield return measurement;
    }

    private async Task<Measurement> ServeWaitersAndReportAsync(IdleCase idleCase, IdleCost with, IdleCost without)
    {
        var (served, time) = await idleCase.WithWaiters.ServeAsync();
        // The memory of a single waiter is below the measurement noise.
        (string, double)[] bytes = idleCase.Waiters == 1
            ? []
            : [("bytes", with.ProcessBytes / idleCase.Waiters), ("bytes in Redis", (with.ServerBytes - without.ServerBytes) / idleCase.Waiters)];
        return new Measurement(Name, idleCase.Title, "commands/s")
            .Add(
                "waiters",
                [with.CommandsPerSecond - without.CommandsPerSecond],
                [("scripts/s", with.ScriptsPerSecond - without.ScriptsPerSecond), .. bytes, ("served", served), ("in s", time.TotalSeconds)])
            .Add("holders", [without.CommandsPerSecond], ("scripts/s", without.ScriptsPerSecond));
    }

    // The turns together last about as long as a waiter's longest polling interval, so they include polls even if those come in bursts.
    private async Task<IEnumerable<Measurement>> CompareFreeLocksAsync(BenchmarkRun run, IdleCase[] cases)
    {
        var turnDuration = run.GetTurnDuration(seconds: 0.12, quickSeconds: 0.01);
        var sites = cases.SelectMany(idleCase => new[] { idleCase.WithWaiters, idleCase.WithoutWaiters });
        var ratesBySite = await run.AlternateAsync(FreeLocks.TurnsInRound, [.. sites.Select(CreateTurn)]);
        var ratesByCase = ratesBySite.Chunk(2);
        return cases.Zip(ratesByCase, (idleCase, rates) => new Measurement(Name, idleCase.Title, "µs of a free lock")
            .Add("with waiters", GetMicrosecondsByRound(rates[0]))
            .Add("without waiters", GetMicrosecondsByRound(rates[1])));

        Func<Task<double>> CreateTurn(IdleSite site) => () => site.MeasureFreeLocksAsync(turnDuration);
    }

    // Converts the pairs per second of each turn to the microseconds per pair in each round.
    private static IEnumerable<double> GetMicrosecondsByRound(IReadOnlyList<double> rates) =>
        rates.Chunk(FreeLocks.TurnsInRound).Select(round => 1e6 / round.Average());

    private sealed class IdleCase(BenchmarkRun run, string title, Awaited awaited, int holders, int waiters) : IAsyncDisposable
    {
        public string Title => title;

        public int Waiters => waiters;

        public IdleSite WithWaiters { get; } = new(run, awaited);

        public IdleSite WithoutWaiters { get; } = new(run, awaited);

        public Task StartAsync() => Task.WhenAll(WithWaiters.StartAsync(holders, waiters), WithoutWaiters.StartAsync(holders, waiters: 0));

        public async Task<(IdleCost WithWaiters, IdleCost WithoutWaiters)> MeasureCostsAsync(TimeSpan window)
        {
            var costs = await Task.WhenAll(WithWaiters.MeasureCostAsync(window), WithoutWaiters.MeasureCostAsync(window));
            return (costs[0], costs[1]);
        }

        public async ValueTask DisposeAsync()
        {
            await WithWaiters.DisposeAsync();
            await WithoutWaiters.DisposeAsync();
        }
    }
}
