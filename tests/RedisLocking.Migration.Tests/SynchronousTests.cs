using Medallion.Threading;
using RedisLocking.TestSupport;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests the adapters' synchronous methods in situations in which naive sync-over-async code would deadlock.</summary>
[Tier.Redis]
public sealed class SynchronousTests(RedisServerFixture redis) : IAsyncDisposable
{
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(1);

    private readonly RedisLockProvider _locks = new(
        new RedisLockOptions { ConnectionString = redis.Server.ConnectionString, OperationDeadline = TimeSpan.FromSeconds(30) });

    public ValueTask DisposeAsync() => _locks.DisposeAsync();

    [Fact]
    public Task Callers_on_every_thread_of_the_thread_pool_get_a_lock_of_DistributedLock_in_turn()
    {
        var provider = new DistributedSynchronizationProvider(_locks);
        return OnEveryThreadAsync(() => provider.AcquireLock("busy"));
    }

    [Fact]
    public Task Callers_on_every_thread_of_the_thread_pool_get_a_lock_of_RedLock_net_in_turn()
    {
        var factory = new DistributedLockFactory(_locks);
        return OnEveryThreadAsync(() =>
        {
            var redLock = factory.CreateLock("busy too", Long, Long, Long);
            redLock.IsAcquired.ShouldBeTrue();
            return redLock;
        });
    }

    [Fact]
    public async Task A_thread_with_a_synchronization_context_does_not_wait_for_itself()
    {
        var shelf = new DistributedSynchronizationProvider(_locks).CreateUpgradeableReaderWriterLock("shelf");
        var factory = new DistributedLockFactory(_locks);

        await OnAThreadThatPostsToItselfAsync(() =>
        {
            using (var reader = shelf.AcquireUpgradeableReadLock())
                reader.UpgradeToWriteLock();
            using (shelf.AcquireReadLock())
            using (shelf.TryAcquireWriteLock())
            using (factory.CreateLock("report", Long))
                SynchronizationContext.Current.ShouldBeOfType<BlockedContext>();
        }).WithPatience();
    }

    // The inner call's continuation would normally run on the calling thread, which this provider blocks.
    [Fact]
    public Task A_provider_of_the_application_may_block_the_calling_thread() =>
        OnAThreadThatPostsToItselfAsync(() => new DistributedSynchronizationProvider(new BlockingProvider(_locks)).AcquireLock("wrapped").Dispose())
            .WithPatience();

    // Starts more callers than the pool has threads. Each caller blocks a thread until it has acquired and released the lock.
    private static async Task OnEveryThreadAsync(Func<IDisposable> acquire)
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
        }))).WithPatience();
    }

    private static Task OnAThreadThatPostsToItselfAsync(Action action)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(Run) { IsBackground = true }.Start();
        return ended.Task;

        void Run()
        {
            SynchronizationContext.SetSynchronizationContext(new BlockedContext());
            try
            {
                action();
                ended.SetResult();
            }
            catch (Exception failure)
            {
                ended.SetException(failure);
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
