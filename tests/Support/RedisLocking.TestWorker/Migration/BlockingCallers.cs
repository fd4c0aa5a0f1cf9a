using System.Diagnostics;
using Medallion.Threading;
using Medallion.Threading.Redis;
using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;
using StackExchange.Redis;
using static RedisLocking.TestWorker.Migration.StarvedCase;

namespace RedisLocking.TestWorker.Migration;

/// <summary>
/// Calls the adapters' synchronous methods from thread pool work items, while the pool can't grow and all its other threads are blocked.
/// Writes "ready", then <c>CASE: ok</c> or the first error for each case, and exits.
/// </summary>
internal static class BlockingCallers
{
    private const int Callers = 200;

    /// <summary>Runs the cases of one setup.</summary>
    /// <param name="redis">The address as HOST:PORT. For a quorum, multiple addresses that are separated by spaces.</param>
    /// <param name="setup">
    /// With <c>own</c>, <c>traced</c>, <c>background</c>, <c>mixed</c> or <c>quorum</c>, the provider creates its Redis clients. With
    /// <c>dedicated</c> or <c>together</c>, it receives a client that has dedicated threads. With <c>given</c>, it receives a client that
    /// uses the thread pool. With <c>memory</c>, the locks are in memory.
    /// </param>
    public static void Run(string redis, string setup)
    {
        var threads = Math.Max(16, Environment.ProcessorCount);
        ThreadPool.SetMinThreads(threads, 1);
        ThreadPool.SetMaxThreads(threads, threads);
        ConnectionMultiplexer.SetFeatureFlag("DedicatedThreads", setup is "dedicated" or "together");
        using var listener = setup == "traced" ? StartTracing() : null;
        Console.WriteLine("ready");

        var options = new RedisLockOptions { OperationDeadline = CallTimeout };
        switch (setup)
        {
            case "own" or "traced" or "background":
                options.ConnectionString = redis;
                options.ReleaseInBackground = setup == "background";
                var locks = WaitUntilConnected(new RedisLockProvider(options));
                RunAllCases(locks);
                if (setup == "own")
                    RunContendedCase("two providers", callers: 4, locks, WaitUntilConnected(new RedisLockProvider(options)));
                break;
            case "mixed":
                options.ConnectionString = redis;
                options.LocalPassBudget = TimeSpan.FromSeconds(10);
                MixedCallers.Run(WaitUntilConnected(new RedisLockProvider(options)));
                break;
            case "quorum":
                options.Quorum = redis.Split(' ');
                var quorum = new RedisQuorumLockProvider(options);
                quorum.InitializeAsync().GetAwaiter().GetResult();
                RunUncontendedRedLockCase(WaitUntilConnected(quorum));
                RunUncontendedDistributedLockCase(quorum);
                break;
            case "dedicated":
                RunAllCases(new RedisLockProvider(ConnectionMultiplexer.Connect(redis), options));
                break;
            case "together":
                RunMigrationCases(redis, options, threads);
                break;
            case "given":
                var starved = new DistributedSynchronizationProvider(new RedisLockProvider(ConnectionMultiplexer.Connect(redis)));
                starved.AcquireLock("connected").Dispose();
                RunCase("starved", threads, caller => starved.TryAcquireLock($"free:{caller}")!.Dispose());
                break;
            default:
                RunAllCases(new InMemoryLockProvider());
                break;
        }
    }

    private static void RunMigrationCases(string redis, RedisLockOptions options, int threads)
    {
        // The old libraries rely on the client's timeout, and a busy machine can exceed its default of 5 s.
        var client = ConnectionMultiplexer.Connect(redis, settings => settings.SyncTimeout = (int)CallTimeout.TotalMilliseconds);
        var locks = new RedisLockProvider(client, options);
        RunUncontendedRedLockCase(locks.TogetherWith(RedLockFactory.Create([new RedLockMultiplexer(client)])));

        // Let the pool grow, because DistributedLock itself needs a second thread to dispose a handle.
        ThreadPool.SetMaxThreads(short.MaxValue, threads);
        RunUncontendedDistributedLockCase(locks.TogetherWith(new RedisDistributedSynchronizationProvider(client.GetDatabase())));
    }

    private static void RunAllCases(ILockProvider locks)
    {
        var provider = new DistributedSynchronizationProvider(locks);
        RunUncontendedRedLockCase(locks);
        RunUncontendedDistributedLockCase(locks);
        RunContendedCase("one lock", Callers, locks);
        RunCase("semaphore", callers: 20, _ => provider.AcquireSemaphore("permits", 3).Dispose());
        RunCase("upgrades", Callers, caller =>
        {
            using var reader = provider.AcquireUpgradeableReadLock($"shelf:{caller}");
            reader.UpgradeToWriteLock();
        });
    }

    private static void RunUncontendedDistributedLockCase(ILockProvider locks)
    {
        var provider = new DistributedSynchronizationProvider(locks);
        RunCase("DistributedLock", Callers, caller => provider.AcquireLock($"free:{caller}", CallTimeout).Dispose());
    }

    private static void RunUncontendedRedLockCase(ILockProvider locks)
    {
        using var factory = new DistributedLockFactory(locks);
        RunCase("RedLock", Callers, caller =>
        {
            using var redLock = factory.CreateLock($"red:{caller}", CallTimeout);
            if (!redLock.IsAcquired)
                throw new InvalidOperationException(redLock.Status.ToString());
        });
    }

    private static void RunContendedCase(string name, int callers, params ILockProvider[] providers)
    {
        var holders = 0;
        RunCase(name, callers, caller =>
        {
            using var handle = new DistributedSynchronizationProvider(providers[caller % providers.Length]).AcquireLock(name);
            Interlocked.Increment(ref holders);
            Thread.Sleep(1);
            var otherHolders = Interlocked.Decrement(ref holders);
            if (otherHolders != 0)
                throw new InvalidOperationException("two holders");
        });
    }

    // Connecting requires the thread pool. The provider's second client is known to be connected only after a call has succeeded without the pool.
    private static ILockProvider WaitUntilConnected(ILockProvider locks)
    {
        var provider = new DistributedSynchronizationProvider(locks);
        provider.AcquireLock("connected").Dispose();
        for (var attempt = 0; attempt < 50; attempt++)
        {
            var error = FindFirstError(1, _ => provider.AcquireLock(Guid.NewGuid().ToString()).Dispose(), TimeSpan.FromMilliseconds(200));
            if (error is null)
                break;
            Thread.Sleep(200);
        }

        return locks;
    }

    private static ActivityListener StartTracing()
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "RedisLocking",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }
}
