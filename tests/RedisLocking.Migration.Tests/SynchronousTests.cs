using Medallion.Threading;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests the adapters' synchronous methods in situations in which naive sync-over-async code would deadlock.</summary>
[Tier.Redis]
public sealed class SynchronousTests(RedisServerFixture redis) : IAsyncDisposable
{
    private static readonly TimeSpan LongDuration = TimeSpan.FromMinutes(1);

    private readonly RedisLockProvider _locks = new(
        new RedisLockOptions { ConnectionString = redis.Server.ConnectionString, OperationDeadline = TimeSpan.FromSeconds(30) });

    public ValueTask DisposeAsync() => _locks.DisposeAsync();

    [Fact]
    public Task Synchronous_DistributedLock_callers_on_every_pool_thread_acquire_the_lock_in_turn()
    {
        var provider = new DistributedSynchronizationProvider(_locks);
        return RunOnEveryPoolThreadAsync(() => provider.AcquireLock("busy"));
    }

    [Fact]
    public Task Synchronous_RedLock_callers_on_every_pool_thread_acquire_the_lock_in_turn()
    {
        var factory = new DistributedLockFactory(_locks);
        return RunOnEveryPoolThreadAsync(() =>
        {
            var redLock = factory.CreateLock("busy too", LongDuration, LongDuration, LongDuration);
            redLock.IsAcquired.ShouldBeTrue();
            return redLock;
        });
    }

    [Fact]
    public async Task Synchronous_calls_do_not_deadlock_with_a_synchronization_context()
    {
        var shelf = new DistributedSynchronizationProvider(_locks).CreateUpgradeableReaderWriterLock("shelf");
        var factory = new DistributedLockFactory(_locks);

        await RunWithBlockedContextAsync(() =>
        {
            using (var reader = shelf.AcquireUpgradeableReadLock())
                reader.UpgradeToWriteLock();
            using (shelf.AcquireReadLock())
            using (shelf.TryAcquireWriteLock())
            using (factory.CreateLock("report", LongDuration))
                SynchronizationContext.Current.ShouldBeOfType<BlockedContext>();
        }).WithTestTimeout();
    }

    // The inner call's continuation would normally run on the calling thread, which this provider blocks.
    [Fact]
    public Task Synchronous_call_completes_when_a_custom_provider_blocks_the_calling_thread() =>
        RunWithBlockedContextAsync(() => new DistributedSynchronizationProvider(new BlockingProvider(_locks)).AcquireLock("wrapped").Dispose())
            .WithTestTimeout();

    // Starts four times as many callers as the pool's minimum thread count. Each caller blocks a thread until it has acquired and released the lock.
    private static async Task RunOnEveryPoolThreadAsync(Func<IDisposable> acquire)
    {
        ThreadPool.GetMinThreads(out var threads, out _);
        var holders = 0;
        await Task.WhenAll(Enumerable.Range(0, threads * 4).Select(_ => Task.Run(() =>
        {
            using (acquire())
            {
                Interlocked.Increment(ref holders).ShouldBe(1);
                Interlocked.Decrement(ref holders);
            }
        }))).WithTestTimeout();
    }

    private static Task RunWithBlockedContextAsync(Action action)
    {
        var completed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(Run) { IsBackground = true }.Start();
        return completed.Task;

        void Run()
        {
            SynchronizationContext.SetSynchronizationContext(new BlockedContext());
            try
            {
                action();
                completed.SetResult();
            }
            catch (Exception failure)
            {
                completed.SetException(failure);
            }
        }
    }

    private sealed class BlockingProvider(ILockProvider inner) : ILockProvider, IDistributedLock
    {
        public LockName Name => "wrapped";

        public IDistributedLock Mutex(LockName name, LeaseOptions? options = null) => this;

        public IDistributedLock ReadLock(LockName name, LeaseOptions? options = null) => throw new NotSupportedException();

        public IDistributedLock WriteLock(LockName name, LeaseOptions? options = null) => throw new NotSupportedException();

        public IDistributedLock Semaphore(LockName name, int permits, LeaseOptions? options = null) => throw new NotSupportedException();

        public IDistributedLock AllOf(params IReadOnlyList<IDistributedLock> locks) => throw new NotSupportedException();

        public IElection Election(LockName name, LeaseOptions? options = null) => throw new NotSupportedException();

        public IDistributedJob Job(LockName name, JobOptions? options = null) => throw new NotSupportedException();

        public IDetachedLease Attach(LeaseHandle handle) => throw new NotSupportedException();

        public ValueTask<ILockSession> OpenSessionAsync(TimeSpan ttl, CancellationToken cancellationToken = default) => throw new NotSupportedException();

        public ValueTask<ILockSession> OpenSessionAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

        public ValueTask<ILockLease?> TryAcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default) => throw new NotSupportedException();

        public ValueTask<ILockLease> AcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default) =>
            new(inner.Mutex(Name).AcquireAsync(wait, cancellationToken).AsTask().GetAwaiter().GetResult());
    }

    /// <summary>Simulates the synchronization context of a blocked thread, which never runs posted callbacks.</summary>
    private sealed class BlockedContext : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
        }
    }
}
