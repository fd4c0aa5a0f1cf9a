using System.Collections.Concurrent;
using RedisLocking.Jobs;

namespace RedisLocking.AspNetCore.Tests.Hosting;

/// <summary>An in-memory lock provider that records its calls, and lets a test simulate outages, delayed releases, and lost leases.</summary>
internal sealed class FakeLockProvider : ILockProvider, IDisposable
{
    private readonly InMemoryLockProvider _locks = new();
    private readonly TaskCompletionSource _releaseStarted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<string, FakeLease> _held = new();
    private int _released;

    /// <summary>Gets the idempotency store, which isn't affected by <see cref="IsDown"/>.</summary>
    public IAnswerStore ResponseStore => _locks.Answers;

    /// <summary>Gets the names of all acquired locks, in order.</summary>
    public ConcurrentQueue<string> Acquired { get; } = new();

    /// <summary>Gets the wait time and the options of each acquire attempt.</summary>
    public ConcurrentQueue<(TimeSpan Wait, LeaseOptions? Options)> Attempts { get; } = new();

    /// <summary>Gets the number of released locks.</summary>
    public int Released => _released;

    /// <summary>Gets or sets a value indicating whether acquire attempts throw <see cref="LockUnavailableException"/>.</summary>
    public bool IsDown { get; set; }

    /// <summary>Gets or sets a value indicating whether an acquisition completes asynchronously, as it does with Redis.</summary>
    public bool AcquiresAsynchronously { get; set; }

    /// <summary>Gets or sets a value indicating whether a release throws <see cref="LockUnavailableException"/>.</summary>
    public bool ReleaseFails { get; set; }

    /// <summary>Gets or sets the task that each release waits for.</summary>
    public Task ReleaseGate { get; set; } = Task.CompletedTask;

    /// <summary>Gets a task that completes when the first release starts.</summary>
    public Task ReleaseStarted => _releaseStarted.Task;

    public IDistributedLock Mutex(LockName name, LeaseOptions? options = null) => new FakeLock(this, _locks.Mutex(name, options), options);

    public IDistributedLock ReadLock(LockName name, LeaseOptions? options = null) => new FakeLock(this, _locks.ReadLock(name, options), options);

    public IDistributedLock WriteLock(LockName name, LeaseOptions? options = null) => new FakeLock(this, _locks.WriteLock(name, options), options);

    public IDistributedLock Semaphore(LockName name, int permits, LeaseOptions? options = null) =>
        new FakeLock(this, _locks.Semaphore(name, permits, options), options);

    public IDistributedLock AllOf(params IReadOnlyList<IDistributedLock> locks)
    {
        var fakeLocks = locks.Cast<FakeLock>().ToList();
        return new FakeLock(this, _locks.AllOf(fakeLocks.ConvertAll(part => part.Inner)), fakeLocks[0].Options);
    }

    public IElection Election(LockName name, LeaseOptions? options = null) => _locks.Election(name, options);

    public IDistributedJob Job(LockName name, JobOptions? options = null) => _locks.Job(name, options);

    public IDetachedLease Attach(LeaseHandle handle) => _locks.Attach(handle);

    public ValueTask<ILockSession> OpenSessionAsync(CancellationToken cancellationToken = default) => _locks.OpenSessionAsync(cancellationToken);

    public ValueTask<ILockSession> OpenSessionAsync(TimeSpan ttl, CancellationToken cancellationToken = default) =>
        _locks.OpenSessionAsync(ttl, cancellationToken);

    /// <summary>Signals to the holder of the lock that its lease is lost.</summary>
    public void Lose(string name) => _held[name].Lose();

    /// <summary>Determines whether any caller holds the lock.</summary>
    public async Task<bool> IsHeldAsync(string name)
    {
        await using var lease = await _locks.Mutex(name).TryAcquireAsync();
        return lease is null;
    }

    public void Dispose() => _locks.Dispose();

    private sealed class FakeLock(FakeLockProvider owner, IDistributedLock inner, LeaseOptions? options) : IDistributedLock
    {
        public IDistributedLock Inner => inner;

        public LeaseOptions? Options => options;

        public LockName Name => inner.Name;

        public async ValueTask<ILockLease?> TryAcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default)
        {
            owner.Attempts.Enqueue((wait, options));
            if (owner.AcquiresAsynchronously)
                await Task.Yield();
            if (owner.IsDown)
                throw new LockUnavailableException(Name, $"The store of '{Name}' is down.");
            var lease = await inner.TryAcquireAsync(wait, cancellationToken);
            return lease is null ? null : RecordAcquisition(lease);
        }

        public async ValueTask<ILockLease> AcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default) =>
            await TryAcquireAsync(wait, cancellationToken) ?? throw new LockConflictException(Name, wait);

        private FakeLease RecordAcquisition(ILockLease lease)
        {
            // Store the lease first, because a test can call Lose as soon as the name is in Acquired.
            var fakeLease = new FakeLease(owner, lease);
            owner._held[Name.Value] = fakeLease;

            // A multi-lock lease has a part for each lock, and any other lease has no parts.
            foreach (var part in lease.Parts.DefaultIfEmpty(lease))
                owner.Acquired.Enqueue(part.Name.Value);
            return fakeLease;
        }
    }

    private sealed class FakeLease(FakeLockProvider owner, ILockLease inner) : ILockLease
    {
        private readonly CancellationTokenSource _lost = new();

        public LockName Name => inner.Name;

        public string LeaseId => inner.LeaseId;

        public FencingToken FencingToken => inner.FencingToken;

        public CancellationToken Lost => _lost.Token;

        public IReadOnlyList<ILockLease> Parts => inner.Parts;

        public void Lose() => _lost.Cancel();

        public void ThrowIfLost()
        {
            if (_lost.IsCancellationRequested)
                throw new LockLostException(Name, $"The lease of '{Name}' is lost.");
            inner.ThrowIfLost();
        }

        public async ValueTask<bool> ReleaseAsync()
        {
            owner._releaseStarted.TrySetResult();
            await owner.ReleaseGate;
            var lockCount = Math.Max(1, Parts.Count);
            Interlocked.Add(ref owner._released, lockCount);
            await inner.ReleaseAsync();
            if (owner.ReleaseFails)
                throw new LockUnavailableException(Name, $"The release of '{Name}' timed out.");

            return !_lost.IsCancellationRequested;
        }

        public ValueTask<LeaseHandle> DetachAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default) =>
            inner.DetachAsync(ttl, cancellationToken);

        public async ValueTask DisposeAsync() => await ReleaseAsync();
    }
}
