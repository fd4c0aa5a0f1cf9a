using Microsoft.Extensions.Logging;
using RedisLocking.Testing;
using RedisLocking.TestSupport;
using RedLockNet;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests how a <c>TogetherWith</c> lease polls its RedLock.net lock, which doesn't signal a loss.</summary>
/// <remarks>The lease polls ten times per expiry, and is lost if the lock hasn't been extended for 90% of the expiry.</remarks>
[Tier.Unit]
public sealed class PolledRedLockTests : IDisposable
{
    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(30);

    private readonly ManualTime _time = new();
    private readonly TestLocks _inner;
    private readonly StubFactory _old = new();
    private readonly IDistributedLock _lock;

    public PolledRedLockTests()
    {
        _inner = new TestLocks(_time);
        _lock = _inner.TogetherWith(_old, _time).Mutex("a", new LeaseOptions { Ttl = Expiry });
    }

    public void Dispose() => _inner.Dispose();

    [Fact]
    public async Task Lease_stays_valid_while_RedLock_net_extends_its_lock()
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
    public async Task Lease_is_lost_before_the_expiry_when_RedLock_net_stops_extending()
    {
        await using var lease = await _lock.AcquireAsync(TimeSpan.Zero);
        var lost = lease.Lost;
        _time.Advance(Expiry / 2);
        _old.ExtendCount = 1;
        _time.Advance(Expiry * 0.8);
        lost.IsCancellationRequested.ShouldBeFalse();

        // Stop just before the lock would expire in Redis.
        _time.Advance(Expiry * 0.19);

        await lost.WaitForCancellationAsync();
    }

    [Fact]
    public async Task Lease_is_lost_on_the_next_poll_after_the_RedLock_status_changes()
    {
        await using var lease = await _lock.AcquireAsync(TimeSpan.Zero);
        var lost = lease.Lost;
        _old.Status = RedLockStatus.Conflicted;

        _time.Advance(Expiry / 10);

        await lost.WaitForCancellationAsync();
    }

    [Fact]
    public async Task Lease_is_lost_at_its_deadline_when_reading_the_RedLock_blocks()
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
        var poll = Task.Run(() => _time.Advance(Expiry / 10));

        try
        {
            await blocked.Task.WithTestTimeout();

            // The deadline is at 9/10 of the expiry, and 1/10 has already passed. Stop one tick before it.
            _time.Advance((8 * Expiry / 10) - TimeSpan.FromTicks(1));
            lease.ThrowIfLost();

            _time.Advance(TimeSpan.FromTicks(1));
            await lost.WaitForCancellationAsync();
        }
        finally
        {
            unblock.SetResult();
            await poll;
        }
    }

    [Fact]
    public async Task Releasing_the_lease_stops_polling_and_releases_the_RedLock()
    {
        var lease = await _lock.AcquireAsync(TimeSpan.Zero);

        (await lease.ReleaseAsync()).ShouldBeTrue();

        _time.ArmedTimers.ShouldBe(0);
        _old.Status.ShouldBe(RedLockStatus.Unlocked);
    }

    [Theory]
    [InlineData(RedLockStatus.NoQuorum)]
    [InlineData(RedLockStatus.Expired)]
    public async Task RedLock_failure_other_than_a_conflict_throws_LockUnavailableException(RedLockStatus status)
    {
        _old.Status = status;

        (await Should.ThrowAsync<LockUnavailableException>(async () => await _lock.TryAcquireAsync())).Message.ShouldContain($"its status is {status}");

        _inner.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task Disposal_logs_a_failed_RedLock_release_instead_of_throwing()
    {
        using var log = new RecordedLog(LogLevel.Warning);
        await using (await _inner.TogetherWith(_old, _time, log).Mutex("a").AcquireAsync(TimeSpan.Zero))
            _old.FailsToRelease = true;

        log.Lines.ShouldHaveSingleItem().ShouldBe("The old library failed to release lock 'a', so it remains held there until it expires: no connection");
        _inner.Held.ShouldBeEmpty();
    }

    [Fact]
    public void TogetherWith_RedLock_net_rejects_a_read_lock() =>
        Should.Throw<NotSupportedException>(() => _inner.TogetherWith(_old).ReadLock("a")).Message.ShouldContain("must be a mutex");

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

        public void Dispose()
        {
            if (FailsToRelease)
                throw new IOException("no connection");

            Status = RedLockStatus.Unlocked;
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
