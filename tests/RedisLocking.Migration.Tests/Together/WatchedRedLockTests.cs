using Microsoft.Extensions.Logging;
using RedisLocking.Testing;
using RedisLocking.TestSupport;
using RedLockNet;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests how a <c>TogetherWith</c> lease polls its RedLock.net lock, which doesn't signal a loss.</summary>
[Tier.Unit]
public sealed class WatchedRedLockTests : IDisposable
{
    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(30);

    private readonly ManualTime _time = new();
    private readonly TestLocks _ours;
    private readonly StubFactory _old = new();
    private readonly IDistributedLock _lock;

    public WatchedRedLockTests()
    {
        _ours = new TestLocks(_time);
        _lock = _ours.TogetherWith(_old, _time).Mutex("a", new LeaseOptions { Ttl = Expiry });
    }

    public void Dispose() => _ours.Dispose();

    [Fact]
    public async Task A_lock_that_is_extended_is_not_lost()
    {
        await using var lease = await _lock.AcquireAsync(TimeSpan.Zero);

        for (var extension = 1; extension <= 20; extension++)
        {
            _time.Advance(Expiry / 2);
            _old.ExtendCount = extension;
            lease.Lost.IsCancellationRequested.ShouldBeFalse();
        }
    }

    [Fact]
    public async Task A_lock_that_is_not_extended_is_lost_before_its_expiry()
    {
        await using var lease = await _lock.AcquireAsync(TimeSpan.Zero);
        var lost = lease.Lost;
        _time.Advance(Expiry / 2);
        _old.ExtendCount = 1;
        _time.Advance(Expiry * 0.8);
        lost.IsCancellationRequested.ShouldBeFalse();

        _time.Advance(Expiry * 0.19);

        await lost.CancelledAsync();
    }

    [Fact]
    public async Task A_lock_whose_status_changes_is_lost_at_the_next_look()
    {
        await using var lease = await _lock.AcquireAsync(TimeSpan.Zero);
        var lost = lease.Lost;
        _old.Status = RedLockStatus.Conflicted;

        _time.Advance(Expiry / 10);

        await lost.CancelledAsync();
    }

    [Fact]
    public async Task A_lock_whose_properties_block_is_lost_by_the_clock()
    {
        var blocked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var unblock = new TaskCompletionSource();
        await using var lease = await _lock.AcquireAsync(TimeSpan.Zero);
        var lost = lease.Lost;
        _old.OnRead = () =>
        {
            blocked.TrySetResult();
            unblock.Task.Wait();
        };
        var look = Task.Run(() => _time.Advance(Expiry / 10));

        try
        {
            await blocked.Task.WithPatience();
            _time.Advance((8 * Expiry / 10) - TimeSpan.FromTicks(1));
            lease.ThrowIfLost();

            _time.Advance(TimeSpan.FromTicks(1));
            await lost.CancelledAsync();
        }
        finally
        {
            unblock.SetResult();
            await look;
        }
    }

    [Fact]
    public async Task A_release_ends_the_watch()
    {
        var lease = await _lock.AcquireAsync(TimeSpan.Zero);

        (await lease.ReleaseAsync()).ShouldBeTrue();

        _time.ArmedTimers.ShouldBe(0);
        _old.Status.ShouldBe(RedLockStatus.Unlocked);
    }

    [Theory]
    [InlineData(RedLockStatus.NoQuorum)]
    [InlineData(RedLockStatus.Expired)]
    public async Task A_lock_that_RedLock_net_could_not_take_is_no_conflict(RedLockStatus status)
    {
        _old.Status = status;

        (await Should.ThrowAsync<LockUnavailableException>(async () => await _lock.TryAcquireAsync())).Message.ShouldContain($"its status is {status}");

        _ours.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_lock_that_RedLock_net_cannot_release_is_logged_because_disposing_does_not_throw()
    {
        using var log = new RecordedLog(LogLevel.Warning);
        await using (await _ours.TogetherWith(_old, _time, log).Mutex("a").AcquireAsync(TimeSpan.Zero))
            _old.FailsToRelease = true;

        log.Lines.ShouldHaveSingleItem().ShouldBe("The old library failed to release lock 'a', so it remains held there until it expires: no connection");
        _ours.Held.ShouldBeEmpty();
    }

    [Fact]
    public void Other_kinds_of_locks_are_refused() =>
        Should.Throw<NotSupportedException>(() => _ours.TogetherWith(_old).ReadLock("a")).Message.ShouldContain("must be a mutex");

    /// <summary>Represents both a factory and its only lock, whose state the test controls.</summary>
    private sealed class StubFactory : IDistributedLockFactory, IRedLock
    {
        public string Resource => "a";

        public string LockId => "1";

        public bool IsAcquired
        {
            get
            {
                OnRead?.Invoke();
                return Status == RedLockStatus.Acquired;
            }
        }

        public Action? OnRead { get; set; }

        public RedLockStatus Status { get; set; } = RedLockStatus.Acquired;

        public RedLockInstanceSummary InstanceSummary => default;

        public int ExtendCount { get; set; }

        public bool FailsToRelease { get; set; }

        public IRedLock CreateLock(string resource, TimeSpan expiryTime) => this;

        public Task<IRedLock> CreateLockAsync(string resource, TimeSpan expiryTime) => Task.FromResult<IRedLock>(this);

        public IRedLock CreateLock(string resource, TimeSpan expiryTime, TimeSpan waitTime, TimeSpan retryTime, CancellationToken? cancellationToken = null) =>
            this;

        public Task<IRedLock> CreateLockAsync(
            string resource, TimeSpan expiryTime, TimeSpan waitTime, TimeSpan retryTime, CancellationToken? cancellationToken = null) =>
            Task.FromResult<IRedLock>(this);

        public void Dispose() => Status = FailsToRelease ? throw new IOException("no connection") : RedLockStatus.Unlocked;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
