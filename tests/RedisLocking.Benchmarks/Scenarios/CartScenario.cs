using System.Diagnostics;
using RedisLocking.Benchmarks.Carts;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Reporting;
using RedisLocking.Benchmarks.Workers;
using RedisLocking.TestSupport;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Compares a <c>[Locked]</c> MediatR message that locks each product of a cart with a handler that acquires sorted locks itself.</summary>
internal sealed class CartScenario : IScenario
{
    private const int Processes = 3;
    private const int CallersPerProcess = 20;

    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(5);

    private static readonly CartShape[] Shapes =
    [
        new("hot, 3 lines", Lines: 3, HotShare: 1),
        new("hot, 10 lines", Lines: 10, HotShare: 1),
        new("not hot, 5 lines", Lines: 5, HotShare: 0),
        new("30% hot, 20 lines", Lines: 20, HotShare: 0.3),
    ];

    public string Name => "carts";

    public string Summary => "MediatR messages lock overlapping lists of products";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(280);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        await using var redis = await run.ConnectAsync();
        await foreach (var measurement in MeasureAsync(run, redis, database: null))
            yield return measurement;

        await using var postgres = await PostgresServer.StartAsync();
        var database = $"{postgres.ConnectionString};Database=carts";
        await CartDb.CreateAsync(database);
        await foreach (var measurement in MeasureAsync(run, redis, database))
            yield return measurement;

        // Reconnecting stops the workers' applications, which must happen before their database is deleted.
        await run.ConnectSharedWorkersAsync(run.Endpoint);
    }

    private static IEnumerable<(string Title, CartSetup Setup)> GetParticipants(string? database)
    {
        yield return (RedisLockingParticipant.Title, new CartSetup(UsesPeer: false, database));
        if (database is not null)
            yield return ($"{RedisLockingParticipant.Title}, AddFence", new CartSetup(UsesPeer: false, database, HasFence: true));
        yield return (DistributedLockParticipant.ShortPausesTitle, new CartSetup(UsesPeer: true, database));
    }

    private static async Task<TurnResult> RunTurnAsync(WorkerPool workers, RedisClient redis, CartSetup setup, CartShape shape, TimeSpan length)
    {
        await workers.SendToAllAsync<DoneReply>(_ => new StartShopRequest(setup), Processes);
        var before = await ServerCommands.ReadAsync(redis);
        var request = new CartsRequest(setup, shape.Lines, shape.HotShare, CallersPerProcess, Work, SharedStart.GetStartTimestamp(), length);
        var replies = await workers.SendToAllAsync<CartsReply>(_ => request, Processes, length);
        var commands = (await ServerCommands.ReadAsync(redis)).Since(before);

        CartHold[] holds = [.. replies.SelectMany(reply => reply.Holds)];
        CheckExclusion(holds);
        var end = SharedStart.Add(request.StartAt, length);
        return new TurnResult(
            holds.Count(hold => hold.Until < end) / length.TotalSeconds,
            Stopwatch.GetElapsedTime(0, replies.Max(reply => reply.MaxWait)),
            holds.Median(hold => Stopwatch.GetElapsedTime(hold.From, hold.Until).TotalMilliseconds),
            (double)commands.All / holds.Length,
            (double)commands.Scripts / holds.Length);
    }

    private static void CheckExclusion(CartHold[] holds)
    {
        var holdsByProduct =
            from hold in holds
            from productId in hold.ProductIds
            group new RecordedHold(LockKind.Mutex, hold.From, hold.Until) by productId;
        foreach (var productHolds in holdsByProduct)
            Contention.CheckExclusion($"The lock of product {productHolds.Key}", [.. productHolds]);
    }

    private async IAsyncEnumerable<Measurement> MeasureAsync(BenchmarkRun run, RedisClient redis, string? database)
    {
        var turnDuration = run.GetTurnDuration(seconds: 1, quickSeconds: 0.3);
        var participants = GetParticipants(database).ToArray();
        string[] endpoints = run.Network is { } network ? [run.Endpoint, network.Endpoint] : [run.Endpoint];
        foreach (var endpoint in endpoints)
        {
            var workers = await run.ConnectSharedWorkersAsync(endpoint);
            var titleSuffix = (endpoint == run.Endpoint ? "" : ", network") + (database is null ? "" : ", PostgreSQL");
            foreach (var shape in Shapes.Where(shape => run.Options.IncludesCase(shape.Title + titleSuffix)))
            {
                var rounds = await run.AlternateAsync([.. participants.Select(participant => CreateTurn(workers, participant.Setup, shape))]);
                var measurement = new Measurement(Name, shape.Title + titleSuffix, "carts/s");
                foreach (var (participant, turns) in participants.Zip(rounds))
                {
                    measurement.Add(
                        participant.Title,
                        turns.Select(turn => turn.PerSecond),
                        ("longest ms", turns.Max(turn => turn.MaxWait).TotalMilliseconds),
                        ("work ms", turns.Median(turn => turn.WorkMilliseconds)),
                        ("commands", turns.Median(turn => turn.Commands)),
                        ("scripts", turns.Median(turn => turn.Scripts)));
                }

                yield return measurement;
            }
        }

        Func<Task<TurnResult>> CreateTurn(WorkerPool workers, CartSetup setup, CartShape shape) =>
            () => RunTurnAsync(workers, redis, setup, shape, turnDuration);
    }

    private sealed record CartShape(string Title, int Lines, double HotShare);

    private sealed record TurnResult(double PerSecond, TimeSpan MaxWait, double WorkMilliseconds, double Commands, double Scripts);
}
