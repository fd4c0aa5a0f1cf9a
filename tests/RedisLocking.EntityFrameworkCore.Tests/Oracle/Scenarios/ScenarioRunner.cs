using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

/// <summary>Runs scenarios sequentially, each starting from the same rows and with no locks held.</summary>
internal sealed class ScenarioRunner : IAsyncDisposable
{
    // Clocks that start at the same time share their tokens, so no other test may use this start time.
    private static readonly DateTimeOffset Start = new(2032, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly ScenarioDatabase[] _places;
    private readonly ManualTime _time = new(Start);
    private readonly TestLocks _locks, _earlierLocks, _laterLocks;
    private readonly Dictionary<(TestLocks, bool HasFencing, bool IsPoolOfOne), Server> _servers = [];

    // The lock provider with the later time issues the higher tokens.
    private ScenarioRunner(ScenarioDatabase[] places) => (_places, _locks, _earlierLocks, _laterLocks) =
        (places, new(_time), new(new ManualTime(Start.AddYears(-1))), new(new ManualTime(Start.AddYears(20))));

    public static async Task<ScenarioRunner> StartAsync(Databases databases, Provider provider) => new(await ScenarioDatabase.CreateAsync(databases, provider));

    public Task<ScenarioRun> RunAsync(Scenario scenario, bool hasFencing, Visit? visit = null) =>
        RunAsync(scenario, ServerOf(_locks, hasFencing, scenario.Has(Setup.PoolOfOne)), visit);

    /// <summary>Runs the scenario again in a new simulated process, which hasn't logged any warning yet, and returns the event IDs of its warnings.</summary>
    public async Task<int[]> WarningsAsync(Scenario scenario, Visit visit)
    {
        await using var server = NewServer(_locks, hasFencing: true, scenario.Has(Setup.PoolOfOne));
        await RunAsync(scenario, server, visit);
        return [.. server.Warnings];
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var owned in (IAsyncDisposable[])[.. _servers.Values, _locks, _earlierLocks, _laterLocks, .. _places])
            await owned.DisposeAsync();
    }

    private async Task<ScenarioRun> RunAsync(Scenario scenario, Server server, Visit? visit)
    {
        var locksOfVisitor = visit?.Kind switch { VisitKind.Waiter => _locks, VisitKind.EarlierHolder => _earlierLocks, _ => _laterLocks };
        var visitor = visit is null ? null : new Visitor(visit, ServerOf(locksOfVisitor, hasFencing: true, isPoolOfOne: false));
        var play = new ScenarioRun(scenario, server, _places[0], _places[scenario.Has(Setup.TenantIsEmpty) ? 2 : 1], visitor);
        await play.RunAsync();

        if (_locks.Held.Count > 0)
            _locks.Lose();
        _time.Advance(TimeSpan.FromMilliseconds(LockedRequest.MinHoldMilliseconds + 1));
        return play;
    }

    private Server ServerOf(TestLocks locks, bool hasFencing, bool isPoolOfOne) => _servers.TryGetValue((locks, hasFencing, isPoolOfOne), out var server)
        ? server
        : _servers[(locks, hasFencing, isPoolOfOne)] = NewServer(locks, hasFencing, isPoolOfOne);

    private Server NewServer(TestLocks locks, bool hasFencing, bool isPoolOfOne) =>
        new(locks, _places[0].Database with { ConnectionString = _places[0].ConnectionString(isPoolOfOne) }, hasFencing);
}
