using Medallion.Threading.Redis;
using RedisLocking.TestSupport;
using RedisLocking.TestWorker.Starvation;
using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;
using StackExchange.Redis;

namespace RedisLocking.TestWorker.Migration;

/// <summary>
/// Acquires each lock type with <c>TogetherWith</c>, and writes "ready". After one input line, it blocks its thread pool and writes "blocked".
/// It writes a <see cref="LossReport"/> for each lost lease, and exits after the next input line.
/// </summary>
internal static class StarvedMigrant
{
    public static async Task RunAsync(string redis, TimeSpan expiry)
    {
        var timeout = TimeSpan.FromSeconds(30);
        await using var connection = await ConnectionMultiplexer.ConnectAsync(redis);
        using var provider = new RedisLockProvider(
            new RedisLockOptions { ConnectionString = redis, OperationDeadline = timeout, Ttl = TimeSpan.FromMinutes(5) });
        using var redLocks = RedLockFactory.Create([new RedLockMultiplexer(connection)]);
        var both = provider.TogetherWith(new RedisDistributedSynchronizationProvider(connection.GetDatabase(), options => options.Expiry(expiry)));
        IDistributedLock[] locks =
        [
            both.Mutex("mutex"), both.ReadLock("reader"), both.WriteLock("writer"), both.Semaphore("permit", 1),
            provider.TogetherWith(redLocks).Mutex("redlock", new LeaseOptions { Ttl = expiry }),
        ];
        Dictionary<string, ILockLease> leases = [];
        foreach (var distributedLock in locks)
            leases[distributedLock.Name.Value] = await distributedLock.AcquireAsync(timeout);

        using var pauses = new PauseDetector();
        foreach (var (name, lease) in leases)
            lease.Lost.Register(() => LossReport.Print(name, pauses));

        await Task.Factory.StartNew(Block, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private static void Block()
    {
        Console.WriteLine("ready");
        Console.ReadLine();

        // Prevent the pool from growing, because a new thread would run the extension timers first.
        ThreadPool.GetMinThreads(out var workers, out var ports);
        ThreadPool.SetMaxThreads(workers, ports);
        using var blocked = new BlockedPool();
        Console.WriteLine("blocked");
        Console.ReadLine();
    }
}
