using Medallion.Threading;
using Medallion.Threading.Redis;
using RedLockNet;
using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;
using StackExchange.Redis;

namespace RedisLocking.Migration.Tests.Differential;

/// <summary>Represents an application instance that acquires locks through the interfaces of DistributedLock or RedLock.net.</summary>
internal sealed class AppInstance : IDisposable
{
    /// <summary>The expiry of all locks. It's long enough for the original libraries to extend their locks in time on a busy machine.</summary>
    public static readonly TimeSpan Expiry = TimeSpan.FromSeconds(6);

    private static readonly TimeSpan RetryTime = TimeSpan.FromMilliseconds(10);

    private readonly LockProgram _program;
    private readonly RedisLockProvider? _locks;
    private readonly IDistributedLockProvider _provider;
    private readonly IDistributedLockFactory _factory;

    public AppInstance(LockProgram program, IConnectionMultiplexer connection, bool usesAdapter)
    {
        _program = program;
        if (usesAdapter)
        {
            _locks = new RedisLockProvider(connection, new RedisLockOptions { Ttl = Expiry, OperationDeadline = TimeSpan.FromSeconds(30) });
            _provider = new DistributedSynchronizationProvider(_locks);
            _factory = new DistributedLockFactory(_locks);
        }
        else
        {
            _provider = new RedisDistributedSynchronizationProvider(connection.GetDatabase(), options => options.Expiry(Expiry));
            _factory = RedLockFactory.Create([new RedLockMultiplexer(connection)]);
        }
    }

    /// <summary>Returns an <see cref="IRedLock"/> or an <see cref="IDistributedSynchronizationHandle"/>, or null if another caller holds the lock.</summary>
    public async Task<IAsyncDisposable?> TryAcquireAsync(string name, TimeSpan wait, CancellationToken cancellationToken = default)
    {
        if (_program.Library == Library.RedLock)
            return await TryAcquireRedLockAsync(name, wait, cancellationToken);

        return _program.Kind switch
        {
            LockKind.WriteLock => await ((IDistributedReaderWriterLockProvider)_provider).TryAcquireWriteLockAsync(name, wait, cancellationToken),
            LockKind.Semaphore => await ((IDistributedSemaphoreProvider)_provider).TryAcquireSemaphoreAsync(name, 1, wait, cancellationToken),
            _ => await _provider.TryAcquireLockAsync(name, wait, cancellationToken),
        };
    }

    /// <summary>Disposes the services, as the host does at shutdown. The connection belongs to the application and stays open.</summary>
    public void Dispose()
    {
        ((IDisposable)_factory).Dispose();
        _locks?.Dispose();
    }

    private async Task<IRedLock?> TryAcquireRedLockAsync(string name, TimeSpan wait, CancellationToken cancellationToken)
    {
        var redLock = await _factory.CreateLockAsync(name, Expiry, wait, RetryTime, cancellationToken);
        if (redLock.IsAcquired)
            return redLock;

        redLock.Status.ShouldBe(RedLockStatus.Conflicted);
        return null;
    }
}
