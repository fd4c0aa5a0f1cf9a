using Medallion.Threading;
using Medallion.Threading.Redis;
using RedLockNet;
using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;
using StackExchange.Redis;

namespace RedisLocking.TestWorker.Migration;

/// <summary>
/// Represents an application instance with its own connections to Redis. In every deployment, the application uses the interfaces of the
/// old libraries.
/// </summary>
internal sealed class MigratingInstance : IAsyncDisposable
{
    private readonly ConnectionMultiplexer _connection;
    private readonly RedisLockProvider _provider;
    private readonly RedLockFactory _redLocks;

    private MigratingInstance(ConnectionMultiplexer connection, string connectionString, Deployment deployment)
    {
        _connection = connection;
        _provider = new RedisLockProvider(new RedisLockOptions { ConnectionString = connectionString, OperationDeadline = TimeSpan.FromSeconds(30) });
        _redLocks = RedLockFactory.Create([new RedLockMultiplexer(connection)], new RedLockRetryConfiguration(retryCount: 1));

        // Shorten DistributedLock's delay between attempts, which is 10 to 800 ms by default.
        var old = new RedisDistributedSynchronizationProvider(
            connection.GetDatabase(), options => options.BusyWaitSleepTime(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(10)));

        Locks = deployment switch
        {
            Deployment.Old => old,
            Deployment.Both => new DistributedSynchronizationProvider(_provider.TogetherWith(old)),
            _ => new DistributedSynchronizationProvider(_provider),
        };
        RedLocks = deployment switch
        {
            Deployment.Old => _redLocks,
            Deployment.Both => new DistributedLockFactory(_provider.TogetherWith(_redLocks)),
            _ => new DistributedLockFactory(_provider),
        };
    }

    public IDistributedLockProvider Locks { get; }

    public IDistributedLockFactory RedLocks { get; }

    public ILockAdministration Administration => _provider.Administration;

    public static async Task<MigratingInstance> StartAsync(string connectionString, Deployment deployment) =>
        new(await ConnectionMultiplexer.ConnectAsync(connectionString), connectionString, deployment);

    public async ValueTask DisposeAsync()
    {
        _redLocks.Dispose();
        await _provider.DisposeAsync();
        await _connection.DisposeAsync();
    }
}
