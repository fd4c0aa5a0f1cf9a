using System.Collections.Concurrent;
using System.Diagnostics;
using Medallion.Threading;
using Medallion.Threading.Redis;
using RedisLocking.TestWorker.Starvation;
using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;
using StackExchange.Redis;

namespace RedisLocking.TestWorker.Migration;

/// <summary>
/// Work items call the synchronous methods of the adapters. The thread pool cannot grow, and each thread that has no caller is blocked.
/// Says ready, then <c>CASE: ok</c> or the first error for each case, and ends.
/// </summary>
internal static class BlockingCallers
{
    private const int Callers = 200;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <param name="redis">HOST:PORT. Several, separated by spaces, for a quorum.</param>
    /// <param name="setUp">
    /// <c>own</c>, <c>traced</c>, <c>quorum</c>: the provider makes its clients. <c>dedicated</c>, <c>together</c>: it is given one with
    /// threads of its own. <c>given</c>: it is given one without. <c>memory</c>: no Redis.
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
            case "own" or "traced":
                options.ConnectionString = redis;
                var locks = Connected(new RedisLockProvider(options));
                AllKinds(locks);
                if (setUp == "own")
                    Contended("two providers", callers: 4, locks, Connected(new RedisLockProvider(options)));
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
                var client = ConnectionMultiplexer.Connect(redis);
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

    private static void Case(string name, int callers, Action<int> call) =>
        Console.WriteLine($"{name}: {FirstError(callers, call, Patience) ?? "ok"}");

    private static string? FirstError(int callers, Action<int> call, TimeSpan patience)
    {
        var errors = new ConcurrentQueue<string>();
        var (blocked, ended) = (new TaskCompletionSource(), new TaskCompletionSource());
        var left = callers;
        for (var caller = 0; caller < callers; caller++)
            ThreadPool.UnsafeQueueUserWorkItem(Call, caller, preferLocal: false);
        using var others = new BlockedPool();
        blocked.SetResult();
        return ended.Task.Wait(patience) ? errors.FirstOrDefault() : "callers hang";

        void Call(int caller)
        {
            blocked.Task.Wait();
            try
            {
                call(caller);
            }
            catch (Exception error)
            {
                errors.Enqueue(error.Message);
            }

            if (Interlocked.Decrement(ref left) == 0)
                ended.SetResult();
        }
    }

    // Connecting needs the pool. Only a call that succeeds without it shows that the second client of the provider is connected.
    private static ILockProvider Connected(ILockProvider locks)
    {
        var provider = new DistributedSynchronizationProvider(locks);
        provider.AcquireLock("connected").Dispose();
        for (var attempt = 0; attempt < 50 && FirstError(1, _ => provider.AcquireLock(Guid.NewGuid().ToString()).Dispose(), TimeSpan.FromMilliseconds(200)) is not null; attempt++)
            Thread.Sleep(200);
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
