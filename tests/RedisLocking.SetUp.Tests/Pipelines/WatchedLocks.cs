using RedisLocking.Jobs;

namespace RedisLocking.SetUp.Tests.Pipelines;

/// <summary>A provider wrapper that uses only the public API and reports each lock name that its callers use.</summary>
public sealed class WatchedLocks(ILockProvider inner, Action<LockName> onNameUsed) : ILockProvider, IServiceProvider
{
    public IDistributedLock Mutex(LockName name, LeaseOptions? options = null) => inner.Mutex(Report(name), options);
    public IDistributedLock ReadLock(LockName name, LeaseOptions? options = null) => inner.ReadLock(Report(name), options);
    public IDistributedLock WriteLock(LockName name, LeaseOptions? options = null) => inner.WriteLock(Report(name), options);
    public IDistributedLock Semaphore(LockName name, int permits, LeaseOptions? options = null) => inner.Semaphore(Report(name), permits, options);
    public IDistributedLock AllOf(params IReadOnlyList<IDistributedLock> locks) => inner.AllOf(locks);
    public IElection Election(LockName name, LeaseOptions? options = null) => inner.Election(Report(name), options);
    public IDistributedJob Job(LockName name, JobOptions? options = null) => inner.Job(Report(name), options);
    public IDetachedLease Attach(LeaseHandle handle) => inner.Attach(handle);
    public ValueTask<ILockSession> OpenSessionAsync(CancellationToken cancellationToken = default) => inner.OpenSessionAsync(cancellationToken);
    public ValueTask<ILockSession> OpenSessionAsync(TimeSpan ttl, CancellationToken cancellationToken = default) =>
        inner.OpenSessionAsync(ttl, cancellationToken);

    // Forwards administration, the idempotency store, the health check warnings and the TTL limit.
    public object? GetService(Type serviceType) => (inner as IServiceProvider)?.GetService(serviceType);

    private LockName Report(LockName name)
    {
        onNameUsed(name);
        return name;
    }
}
