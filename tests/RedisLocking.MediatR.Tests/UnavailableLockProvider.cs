using RedisLocking.Core.Locks;
using RedisLocking.Jobs;

namespace RedisLocking.MediatR.Tests;

/// <summary>A lock provider whose store is always unavailable.</summary>
internal sealed class UnavailableLockProvider : ILockProvider, IServiceProvider
{
    public ProviderFeatures? Features { get; init; }

    public object? GetService(Type serviceType) => Features?.GetService(serviceType);

    public IDistributedLock Mutex(LockName name, LeaseOptions? options = null) => new UnavailableLock(name);

    public IDistributedLock ReadLock(LockName name, LeaseOptions? options = null) => new UnavailableLock(name);

    public IDistributedLock WriteLock(LockName name, LeaseOptions? options = null) => new UnavailableLock(name);

    public IDistributedLock Semaphore(LockName name, int permits, LeaseOptions? options = null) => new UnavailableLock(name);

    public IDistributedLock AllOf(params IReadOnlyList<IDistributedLock> locks) => new UnavailableLock(locks[0].Name);

    public IElection Election(LockName name, LeaseOptions? options = null) => throw new NotSupportedException();

    public IDistributedJob Job(LockName name, JobOptions? options = null) => throw new NotSupportedException();

    public IDetachedLease Attach(LeaseHandle handle) => throw new NotSupportedException();

    public ValueTask<ILockSession> OpenSessionAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public ValueTask<ILockSession> OpenSessionAsync(TimeSpan ttl, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    private sealed class UnavailableLock(LockName name) : IDistributedLock
    {
        public LockName Name => name;

        public ValueTask<ILockLease?> TryAcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default) =>
            throw new LockUnavailableException(name, "The store is down.");

        public ValueTask<ILockLease> AcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default) =>
            throw new LockUnavailableException(name, "The store is down.");
    }
}
