using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Reporting;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>
/// Measures acquiring and releasing through the lock service over loopback HTTP. The baselines are the library with detached leases, two empty
/// requests, and etcd if it's installed. The last case has 1,000 clients that wait for one lock.
/// </summary>
internal sealed class ServiceScenario : IScenario
{
    private const int WaitingClients = 1_000;
    private static readonly int[] DefaultWorkers = [1, 64];

    public string Name => "service";

    public string Summary => "acquire and release through the lock service over HTTP";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(65);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        await using var redis = await run.ConnectAsync();
        await using var locks = redis.CreateProvider(run.KeyPrefix);
        await using var service = await ServiceProcess.StartAsync(run.Endpoint, run.KeyPrefix);
        await using var etcdServer = await EtcdServer.TryStartAsync(run.Stop);
        using var etcd = etcdServer is null ? null : new EtcdLocks(etcdServer.Address);

        foreach (var workers in run.Options.Workers ?? DefaultWorkers)
        {
            yield return await CompareAsync(
                run, workers == 1 ? "1 client" : $"{workers} clients", workers,
                ("lock service", worker => service.AcquireAndReleaseAsync(worker, $"service:{worker}", waits: false)),
                ("etcd", etcd is null ? null : worker => etcd.AcquireAndReleaseAsync(worker, $"etcd:{worker}")),
                ("two empty requests", service.SendTwoHealthChecksAsync),
                ("library", worker => AcquireAndReleaseAsync(locks, $"library:{worker}", TimeSpan.Zero)));
        }

        yield return await CompareAsync(
            run, $"{WaitingClients} clients, one lock", WaitingClients,
            ("lock service", worker => service.AcquireAndReleaseAsync(worker, "service:one", waits: true)),
            ("etcd", etcd is null ? null : worker => etcd.AcquireAndReleaseAsync(worker, "etcd:one")),
            ("library", _ => AcquireAndReleaseAsync(locks, "library:one", TimeSpan.FromMinutes(1))));
    }

    // Pair acquires and releases one lock for the worker with the specified index. It's null for a candidate that isn't installed.
    private async Task<Measurement> CompareAsync(BenchmarkRun run, string title, int workers, params (string Name, Func<int, Task>? Pair)[] candidates)
    {
        var compared = Array.FindAll(candidates, candidate => candidate.Pair is not null);
        var rounds = await run.AlternateAsync([.. compared.Select(candidate => CreateTurn(candidate.Pair!))]);
        var measurement = new Measurement(Name, title, "pairs/s");
        foreach (var (candidate, turns) in compared.Zip(rounds))
            measurement = measurement.Add(candidate.Name, turns.Select(turn => turn.PerSecond));
        return measurement;

        Func<Task<LoadResult>> CreateTurn(Func<int, Task> pair) => () => RunTurnAsync(run, workers, pair);
    }

    private static Task<LoadResult> RunTurnAsync(BenchmarkRun run, int workers, Func<int, Task> pair) => Load.RunAsync(
        workers,
        run.GetTurnDuration(seconds: 0.8, quickSeconds: 0.2),
        async (worker, clock) =>
        {
            long pairs = 0;
            while (clock.IsRunning)
            {
                await pair(worker);
                pairs++;
            }

            return pairs;
        },
        run.Stop);

    private static async Task AcquireAndReleaseAsync(RedisLockProvider locks, string name, TimeSpan wait)
    {
        var handle = await locks.Mutex(name).TryAcquireDetachedAsync(wait);
        await locks.Attach(handle!).ReleaseAsync();
    }
}
