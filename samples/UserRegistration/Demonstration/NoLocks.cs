using RedisLocking;
using RedisLocking.Jobs;

namespace UserRegistration.Demonstration;

/// <summary>
/// A lock provider that lets every caller proceed (<c>Registration:UseLock=false</c>), to show how the same handler behaves without a lock. For
/// demonstration only.
/// </summary>
public sealed class NoLocks : ILockProvider
{
    public IDistributedLock Mutex(LockName name, LeaseOptions? options = null) => new NoLock(name);

    public IDistributedLock ReadLock(LockName name, LeaseOptions? options = null) => new NoLock(name);

    public IDistributedLock WriteLock(LockName name, LeaseOptions? options = null) => new NoLock(name);

    public IDistributedLock Semaphore(LockName name, int permits, LeaseOptions? options = null) => new NoLock(name);

    public IDistributedLock AllOf(params IReadOnlyList<IDistributedLock> locks) => new NoLock(locks[0].Name);

    public IElection Election(LockName name, LeaseOptions? options = null) => throw new NotSupportedException();

    public IDistributedJob Job(LockName name, JobOptions? options = null) => throw new NotSupportedException();

    public IDetachedLease Attach(LeaseHandle handle) => throw new NotSupportedException();

    public ValueTask<ILockSession> OpenSessionAsync(TimeSpan ttl, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public ValueTask<ILockSession> OpenSessionAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    private sealed class NoLock(LockName name) : IDistributedLock
    {
        public LockName Name => name;

        public ValueTask<ILockLease?> TryAcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default) => new(new NoLease(name));

        public ValueTask<ILockLease> AcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default) => new(new NoLease(name));
    }

    private sealed class NoLease(LockName name) : ILockLease
    {
        public LockName Name => name;

        public string LeaseId => "none";

        public FencingToken FencingToken => new(1);

        public CancellationToken Lost => CancellationToken.None;

        public void ThrowIfLost()
        {
            // No lock is held, so the lease can't be lost.
        }

        public ValueTask<bool> ReleaseAsync() => new(true);

        public ValueTask<LeaseHandle> DetachAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default) => throw new NotSupportedException();

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
