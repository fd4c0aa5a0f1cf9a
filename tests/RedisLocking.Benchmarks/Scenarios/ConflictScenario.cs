using RedisLocking.Benchmarks.Conflicts;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Registrations;
using RedisLocking.Benchmarks.Reporting;
using RedisLocking.Benchmarks.Workers;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Measures requests that conflict, from HTTP to PostgreSQL, with application instances in separate processes.</summary>
internal sealed class ConflictScenario : IScenario
{
    // The buyers of one instance fill the small pool, but not Npgsql's default pool.
    private const int SmallPool = 20, DefaultPool = 100;

    private static readonly TimeSpan MaxWarmUp = TimeSpan.FromSeconds(120);

    private static readonly ConflictCase[] Cases =
    [
        new([$"{ConflictSite.Copies} copies of each registration"], ConflictWork.Register, SmallPool),
        new([$"{ConflictSite.Buyers} buyers of one product", "another product"], ConflictWork.Buy, SmallPool),
        new([$"{ConflictSite.Buyers} buyers of one product, large pool", "another product, large pool"], ConflictWork.Buy, DefaultPool),
    ];

    private enum ConflictWork
    {
        Register,
        Buy,
    }

    public string Name => "conflicts";

    public string Summary => "duplicate registrations and a hot product on PostgreSQL, from end to end";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(230);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        var endpoint = run.Network?.Endpoint ?? run.Endpoint;
        await using var redis = await run.ConnectAsync();
        await using var workers = await run.StartWorkersAsync(ConflictSite.Instances, endpoint);
        foreach (var conflict in Cases.Where(conflict => conflict.Titles.Any(run.Options.IncludesCase)))
        {
            await using var database = await RegistrationDatabase.StartAsync(DatabaseKind.PostgreSql, run.Options.Latency);
            var rounds = await MeasureAsync(run, new CostMeter(workers, database, redis), conflict);

            // Reconnecting stops the instances, which must happen before their database is deleted.
            await workers.SendToAllAsync<DoneReply>(_ => new ConnectRequest(endpoint, run.KeyPrefix));
            for (var group = 0; group < conflict.Titles.Length; group++)
                yield return CreateMeasurement(conflict, group, rounds);
        }
    }

    private static async Task<IReadOnlyList<ConflictTurn>[]> MeasureAsync(BenchmarkRun run, CostMeter meter, ConflictCase conflict)
    {
        var sites = new List<ConflictSite>();
        foreach (var guard in conflict.Guards)
            sites.Add(await ConflictSite.StartAsync(guard, meter.Workers, meter.Database, conflict.PoolSize, run.Stop));

        await run.WarmUpAsync(MaxWarmUp, CreateTurns(run.GetTurnDuration(seconds: 0.5, quickSeconds: 0.1)));
        var rounds = await run.AlternateWithoutWarmUpAsync(turnsInRound: 1, CreateTurns(run.GetTurnDuration(seconds: 1, quickSeconds: 0.1)));
        foreach (var site in sites)
            await site.CheckRowsAsync();
        return rounds;

        Func<Task<ConflictTurn>>[] CreateTurns(TimeSpan length) =>
            [.. sites.Select(site => (Func<Task<ConflictTurn>>)(() => RunTurnAsync(meter, site, conflict.Work, length)))];
    }

    private static async Task<ConflictTurn> RunTurnAsync(CostMeter meter, ConflictSite site, ConflictWork work, TimeSpan length)
    {
        var before = await meter.ReadAsync();
        var loads = work == ConflictWork.Register ? await site.RegisterAsync(length) : await site.BuyAsync(length);
        var after = await meter.ReadAsync();
        return new ConflictTurn(loads, after.GetAverageSince(before, loads.Sum(load => load.Operations)));
    }

    private static string GetTitle(RegistrationGuard guard, ConflictWork work)
    {
        var polls = guard == RegistrationGuard.DistributedLock && work == ConflictWork.Buy;
        return polls ? DistributedLockParticipant.ShortPausesTitle : guard.GetTitle();
    }

    private static (string Name, double Value)[] GetCostColumns(IReadOnlyList<ConflictTurn> turns) =>
    [
        ("CPU µs", turns.Median(turn => turn.Costs.InstanceMicroseconds)),
        .. ServerCpuTimes.GetColumns(turns.Select(turn => turn.Costs.Servers)),
        ("round trips", turns.Median(turn => turn.Costs.RoundTrips)),
    ];

    private Measurement CreateMeasurement(ConflictCase conflict, int group, IReadOnlyList<ConflictTurn>[] rounds)
    {
        var measurement = new Measurement(Name, conflict.Titles[group], "saves/s");
        foreach (var (guard, turns) in conflict.Guards.Zip(rounds))
        {
            ConflictLoad[] loads = [.. turns.Select(turn => turn.Loads[group])];

            // The groups of a case run concurrently, so their shared costs are reported once.
            var costs = group == 0 ? GetCostColumns(turns) : [];
            (string, double)[] columns = [("longest ms", loads.Max(load => load.MaxMilliseconds)), .. costs];
            measurement.Add(GetTitle(guard, conflict.Work), loads.Select(load => load.PerSecond), columns);
        }

        return measurement;
    }

    /// <summary>Specifies a case, which has a title for each group of callers.</summary>
    private sealed record ConflictCase(string[] Titles, ConflictWork Work, int PoolSize)
    {
        public IReadOnlyList<RegistrationGuard> Guards => Work == ConflictWork.Register ? RegistrationGuards.Duplicates : RegistrationGuards.Purchases;
    }

    private sealed record ConflictTurn(ConflictLoad[] Loads, Costs Costs);

    private sealed record Costs(double InstanceMicroseconds, ServerCpuTimes Servers, double RoundTrips)
    {
        public Costs GetAverageSince(Costs start, double operations) => new(
            (InstanceMicroseconds - start.InstanceMicroseconds) / operations,
            Servers.GetAverageSince(start.Servers, operations),
            (RoundTrips - start.RoundTrips) / operations);
    }

    private sealed record CostMeter(WorkerPool Workers, RegistrationDatabase Database, RedisClient Redis)
    {
        public async Task<Costs> ReadAsync()
        {
            var instances = await Workers.SendToAllAsync<NumberReply>(_ => new CpuTimeRequest());
            var servers = await ServerCpuTimes.ReadAsync(Database, Redis);
            return new Costs(instances.Sum(reply => reply.Value), servers, Database.Network!.DelayedChunks);
        }
    }
}
