using RedisLocking.Benchmarks.Baselines;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Reporting;
using RedisLocking.Optimistic;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>
/// Measures optimistic increments and sequences. Uncontended entries are compared with WATCH on dedicated connections, contended entries with
/// the client's conditional transactions, and sequence numbers with INCR.
/// </summary>
internal sealed class OptimisticScenario : IScenario
{
    private const int Workers = 64;
    private const int BlockSize = 1000;

    // With 64 workers and this many keys, about half of all attempts conflict.
    private const int SharedKeys = 48;

    // Retry without pauses, as the baseline does.
    private static readonly StmOptions RetryOptions = new() { MaxAttempts = 10_000, MaxPause = TimeSpan.Zero };

    public string Name => "optimistic";

    public string Summary => "versioned values and sequences";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(35);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        await using var redis = await run.ConnectAsync();
        await using var store = new RedisVersionedStore(
            redis.Connection, new RedisStoreOptions { KeyPrefix = run.KeyPrefix + "-store", OperationDeadline = TimeSpan.FromSeconds(10) });
        var watchedCounters = await Task.WhenAll(
            Enumerable.Range(0, Workers).Select(worker => WatchedCounter.ConnectAsync(run.Endpoint, $"{run.KeyPrefix}:raw:{worker}")));
        var sequence = store.Sequence("bench");
        var turnDuration = run.GetTurnDuration(seconds: 0.5, quickSeconds: 0.1);
        long attempts = 0, conflicts = 0;

        var uncontended = await run.AlternateAsync(
            CreateTurn(worker => IncrementAsync(store, $"own:{worker}")),
            CreateTurn(async worker => await watchedCounters[worker].TryIncrementAsync()));
        yield return Compare("separate entries", "additions/s", "store transactions", "WATCH, MULTI, EXEC", uncontended);

        var shared = await run.AlternateAsync(
            CreateTurn(_ => IncrementAsync(store, $"shared:{Random.Shared.Next(SharedKeys)}")),
            CreateTurn(_ => IncrementWithConditionAsync(redis.Database, $"{run.KeyPrefix}:raw:shared:{Random.Shared.Next(SharedKeys)}")));
        yield return Compare(
            $"{SharedKeys} entries",
            "additions/s",
            "store transactions",
            "conditional transactions",
            shared,
            ("share of late attempts", (double)conflicts / attempts));

        var blocks = sequence.InBlocksOf(BlockSize);
        var incrBaseline = CreateTurn(_ => redis.Database.StringIncrementAsync($"{run.KeyPrefix}:raw:incr"));
        var inBlocks = await run.AlternateAsync(CreateTurn(async _ => await blocks.NextAsync()), incrBaseline);
        yield return Compare("one sequence", "numbers/s", $"in blocks of {BlockSize:N0}", "INCR", inBlocks);

        var oneByOne = await run.AlternateAsync(CreateTurn(async _ => await sequence.NextAsync()), incrBaseline);
        yield return Compare("one sequence", "numbers/s", "one by one", "INCR", oneByOne);

        foreach (var counter in watchedCounters)
            await counter.DisposeAsync();

        // The operation receives the index of its worker.
        Func<Task<LoadResult>> CreateTurn(Func<int, Task> operation) =>
            () => Load.RunAsync(Workers, turnDuration, (worker, clock) => RepeatAsync(operation, worker, clock), run.Stop);

        async Task IncrementWithConditionAsync(IDatabase database, RedisKey key)
        {
            while (true)
            {
                var value = await database.StringGetAsync(key);
                var transaction = database.CreateTransaction();
                transaction.AddCondition(value.IsNull ? Condition.KeyNotExists(key) : Condition.StringEqual(key, value));

                // A queued command completes only when the transaction executes, so it can't be awaited here.
                _ = transaction.StringSetAsync(key, (int)value + 1);
                Interlocked.Increment(ref attempts);
                if (await transaction.ExecuteAsync())
                    return;
                Interlocked.Increment(ref conflicts);
            }
        }
    }

    private Measurement Compare(
        string title,
        string unit,
        string ours,
        string baseline,
        IReadOnlyList<LoadResult>[] rounds,
        params (string Name, double Value)[] baselineDetails) =>
        new Measurement(Name, $"{Workers} workers, {title}", unit).Add(ours, rounds[0]).Add(baseline, rounds[1], baselineDetails);

    private static Task IncrementAsync(RedisVersionedStore store, string key) =>
        store.RunAsync(async tx => tx.Put(key, await tx.GetAsync<int>(key) + 1), RetryOptions);

    private static async Task<long> RepeatAsync(Func<int, Task> operation, int worker, TurnClock clock)
    {
        var done = 0L;
        for (; clock.IsRunning; done++)
            await operation(worker);
        return done;
    }
}
