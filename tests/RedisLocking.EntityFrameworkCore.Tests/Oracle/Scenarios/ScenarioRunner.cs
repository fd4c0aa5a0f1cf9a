using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

/// <summary>Runs scenarios sequentially, each starting from the same rows and with no locks held.</summary>
internal sealed class ScenarioRunner : IAsyncDisposable
{
    // Clocks that start at the same time share their tokens, so no other test may use this start time.
    private static readonly DateTimeOffset Start = new(2032, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly ScenarioDatabase[] _databases;
    private readonly ManualTime _time = new(Start);
    private readonly TestLocks _locks;

    // The lock provider with the later time issues the higher tokens.
    private readonly TestLocks _earlierLocks = new(new ManualTime(Start.AddYears(-1)));
    private readonly TestLocks _laterLocks = new(new ManualTime(Start.AddYears(20)));
    private readonly Dictionary<(TestLocks, bool HasFencing, bool IsPoolOfOne), Server> _servers = [];

    private ScenarioRunner(ScenarioDatabase[] databases)
    {
        _databases = databases;
        _locks = new TestLocks(_time);
    }

    // These follow the order in which ScenarioDatabase.CreateAsync returns the databases.
    private ScenarioDatabase MainDatabase => _databases[0];

    private ScenarioDatabase TenantDatabase => _databases[1];

    private ScenarioDatabase EmptyTenantDatabase => _databases[2];

    public static async Task<ScenarioRunner> StartAsync(Databases databases, Provider provider)
    {
        var created = await ScenarioDatabase.CreateAsync(databases, provider);
        return new ScenarioRunner(created);
    }

    public Task<ScenarioRun> RunAsync(Scenario scenario, bool hasFencing, Visit? visit = null) =>
        RunAsync(scenario, GetOrCreateServer(_locks, hasFencing, scenario.Has(Setup.PoolOfOne)), visit);

    /// <summary>Runs the scenario again in a new simulated process, which hasn't logged any warning yet, and returns the event IDs of its warnings.</summary>
    public async Task<int[]> CollectWarningsAsync(Scenario scenario, Visit visit)
    {
        await using var server = NewServer(_locks, hasFencing: true, scenario.Has(Setup.PoolOfOne));
        _ = await RunAsync(scenario, server, visit); // Only the warnings are needed.
        return [.. server.Warnings];
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var owned in (IAsyncDisposable[])[.. _servers.Values, _locks, _earlierLocks, _laterLocks, .. _databases])
            await owned.DisposeAsync();
    }

    private async Task<ScenarioRun> RunAsync(Scenario scenario, Server server, Visit? visit)
    {
        var visitorLocks = visit?.Kind switch
        {
            VisitKind.Waiter => _locks,
            VisitKind.EarlierHolder => _earlierLocks,
            _ => _laterLocks,
        };
        var visitor = visit is null ? null : new Visitor(visit, GetOrCreateServer(visitorLocks, hasFencing: true, isPoolOfOne: false));
        var tenant = scenario.Has(Setup.TenantIsEmpty) ? EmptyTenantDatabase : TenantDatabase;
        var run = new ScenarioRun(scenario, server, MainDatabase, tenant, visitor);
        await run.RunAsync();

        // Free every lock for the next run: revoke the remaining leases, and let each minimum hold time elapse.
        if (_locks.Held.Count > 0)
            _locks.Lose();
        _time.Advance(TimeSpan.FromMilliseconds(LockedRequest.MinHoldMilliseconds + 1));
        return run;
    }

    private Server GetOrCreateServer(TestLocks locks, bool hasFencing, bool isPoolOfOne)
    {
        var key = (locks, hasFencing, isPoolOfOne);
        if (!_servers.TryGetValue(key, out var server))
        {
            server = NewServer(locks, hasFencing, isPoolOfOne);
            _servers[key] = server;
        }

        return server;
    }

    private Server NewServer(TestLocks locks, bool hasFencing, bool isPoolOfOne) =>
        new(locks, MainDatabase.Database with { ConnectionString = MainDatabase.GetConnectionString(isPoolOfOne) }, hasFencing);
}
