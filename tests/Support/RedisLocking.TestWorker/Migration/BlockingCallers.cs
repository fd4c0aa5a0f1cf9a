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
    /// <param name="setUp">
    /// With <c>own</c>, <c>traced</c>, <c>background</c>, <c>mixed</c> or <c>quorum</c>, the provider creates its Redis clients. With
    /// <c>dedicated</c> or <c>together</c>, it receives a client that has dedicated threads. With <c>given</c>, it receives a client that
    /// uses the thread pool. With <c>memory</c>, the locks are in memory.
    /// </param>
    public static void Run(string redis, string setUp)
    {
        var threads = Math.Max(16, Environment.ProcessorCount);
        ThreadPool.SetMinThreads(threads, 1);
        ThreadPool.SetMaxThreads(threads, threads);
        ConnectionMultiplexer.SetFeatureFlag("DedicatedThreads", setUp is "dedicated" or "together");
        using var listener = setUp == "traced" ? Trace() : null;
        Console.WriteLine("ready");

        var options = new RedisLockOptions { OperationDeadline = Patience };
        switch (setUp)
        {
            case "own" or "traced" or "background":
                options.ConnectionString = redis;
                options.ReleaseInBackground = setUp == "background";
                var locks = Connected(new RedisLockProvider(options));
                AllKinds(locks);
                if (setUp == "own")
                    Contended("two providers", callers: 4, locks, Connected(new RedisLockProvider(options)));
                break;
            case "mixed":
                options.ConnectionString = redis;
                options.LocalPassBudget = TimeSpan.FromSeconds(10);
                MixedCallers.Run(Connected(new RedisLockProvider(options)));
                break;
            case "quorum":
                options.Quorum = redis.Split(' ');
                var quorum = new RedisQuorumLockProvider(options);
                quorum.InitializeAsync().GetAwaiter().GetResult();
                FreeLocksOfRedLock(Connected(quorum));
                FreeLocksOfDistributedLock(quorum);
                break;
            case "dedicated":
                AllKinds(new RedisLockProvider(ConnectionMultiplexer.Connect(redis), options));
                break;
            case "together":
                // The old libraries rely on the client's timeout, and a busy machine can exceed its default of 5 s.
                var client = ConnectionMultiplexer.Connect(redis, settings => settings.SyncTimeout = (int)Patience.TotalMilliseconds);
                var ours = new RedisLockProvider(client, options);
                FreeLocksOfRedLock(ours.TogetherWith(RedLockFactory.Create([new RedLockMultiplexer(client)])));

                // DistributedLock itself needs a second thread to dispose a handle.
                ThreadPool.SetMaxThreads(short.MaxValue, threads);
                FreeLocksOfDistributedLock(ours.TogetherWith(new RedisDistributedSynchronizationProvider(client.GetDatabase())));
                break;
            case "given":
                var starved = new DistributedSynchronizationProvider(new RedisLockProvider(ConnectionMultiplexer.Connect(redis)));
                starved.AcquireLock("connected").Dispose();
                Case("starved", threads, caller => starved.TryAcquireLock($"free:{caller}")!.Dispose());
                break;
            default:
                AllKinds(new InMemoryLockProvider());
                break;
        }
    }

    private static void AllKinds(ILockProvider locks)
    {
        var provider = new DistributedSynchronizationProvider(locks);
        FreeLocksOfRedLock(locks);
        FreeLocksOfDistributedLock(locks);
        Contended("one lock", Callers, locks);
        Case("semaphore", callers: 20, _ => provider.AcquireSemaphore("permits", 3).Dispose());
        Case("upgrades", Callers, caller =>
        {
            using var reader = provider.AcquireUpgradeableReadLock($"shelf:{caller}");
            reader.UpgradeToWriteLock();
        });
    }

    private static void FreeLocksOfDistributedLock(ILockProvider locks)
    {
        var provider = new DistributedSynchronizationProvider(locks);
        Case("DistributedLock", Callers, caller => provider.AcquireLock($"free:{caller}", Patience).Dispose());
    }

    private static void FreeLocksOfRedLock(ILockProvider locks)
    {
        using var factory = new DistributedLockFactory(locks);
        Case("RedLock", Callers, caller =>
        {
            using var redLock = factory.CreateLock($"red:{caller}", Patience);
            if (!redLock.IsAcquired)
                throw new InvalidOperationException(redLock.Status.ToString());
        });
    }

    private static void Contended(string name, int callers, params ILockProvider[] providers)
    {
        var holders = 0;
        Case(name, callers, caller =>
        {
            using var handle = new DistributedSynchronizationProvider(providers[caller % providers.Length]).AcquireLock(name);
            Interlocked.Increment(ref holders);
            Thread.Sleep(1);
            if (Interlocked.Decrement(ref holders) != 0)
                throw new InvalidOperationException("two holders");
        });
    }

    // Connecting requires the thread pool. The provider's second client is known to be connected only after a call has succeeded without the pool.
    private static ILockProvider Connected(ILockProvider locks)
    {
        var provider = new DistributedSynchronizationProvider(locks);
        provider.AcquireLock("connected").Dispose();
        for (var attempt = 0; attempt < 50; attempt++)
        {
            var error = FirstError(1, _ => provider.AcquireLock(Guid.NewGuid().ToString()).Dispose(), TimeSpan.FromMilliseconds(200));
            if (error is null)
                break;
            Thread.Sleep(200);
        }

        return locks;
    }

    private static ActivityListener Trace()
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
