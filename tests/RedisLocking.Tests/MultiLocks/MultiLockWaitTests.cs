using RedisLocking.Tests.Permits;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.MultiLocks;

/// <summary>Verifies that the timeout and cancellation token of a caller that waits for multiple locks apply as it moves between queues.</summary>
[Tier.Redis]
public sealed class MultiLockWaitTests : DedicatedRedisTestBase
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The clock read at which to interrupt. While a lock is passed, the clock is read before the waiter leaves its first queue, between the queues,
    /// and after it joins the second queue.
    /// </summary>
    public static readonly TheoryData<int> ClockReads = [.. Enumerable.Range(1, 16)];

    private readonly InterruptedTime _time = new();
    private RedisLockProvider _others = null!;
    private RedisLockProvider _locks = null!;
    private RedisLockProvider _interruptedLocks = null!;

    public override async ValueTask InitializeAsync()
    {
        // These providers have no metrics listener. When individual locks are measured, each lock is waited for separately.
        await base.InitializeAsync();
        _others = DisposeAfterTest(Open());
        _locks = DisposeAfterTest(Open());
        _interruptedLocks = DisposeAfterTest(Open(_time));
    }

    [Fact]
    public async Task Wait_that_times_out_after_the_first_attempt_tries_each_lock_once()
    {
        await using var last = await _others.Mutex("b").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await _locks.AllOf("a", "b").TryAcquireAsync(TimeSpan.FromTicks(1)).WithTestTimeout()).ShouldBeNull();

        await UntilFreeAsync("a");
    }

    [Theory]
    [InlineData("a", "b")]
    [InlineData("b", "c")]
    public async Task Lock_kind_mismatch_fails_only_the_waiting_caller(string first, string last)
    {
        // "b" is held as an election, so requesting it as a mutex fails. If "a" comes first, the caller waits for it before it reaches "b".
        await using var leadership = await _locks.Election("b").CampaignAsync("leader").WithTestTimeout();
        var holderOfA = first == "a" ? await _locks.Mutex("a").AcquireAsync(TimeSpan.Zero).WithTestTimeout() : null;
        var waiting = _locks.AllOf(first, last).AcquireAsync(WaitTimeout).AsTask();

        if (holderOfA is not null)
            (await holderOfA.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        (await Should.ThrowAsync<LockUnavailableException>(() => waiting.WithTestTimeout())).Message.ShouldContain("election");
        await UntilFreeAsync(first == "a" ? "a" : "c");
    }

    [Theory]
    [MemberData(nameof(ClockReads))]
    public async Task Wait_that_times_out_between_two_queues_returns_null(int readNumber)
    {
        await using var last = await _others.Mutex("b").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var first = await _interruptedLocks.Mutex("a").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = _interruptedLocks.AllOf("b", "a").TryAcquireAsync(WaitTimeout).AsTask();

        _time.InterruptAtRead(readNumber, () => _time.Advance(WaitTimeout));
        await first.DisposeAsync().AsTask().WithTestTimeout();
        await EnsureInterruptedAsync("b");

        (await waiting.WithTestTimeout()).ShouldBeNull();
        await UntilFreeAsync("a");
    }

    [Theory]
    [MemberData(nameof(ClockReads))]
    public async Task Wait_that_is_canceled_between_two_queues_throws(int readNumber)
    {
        using var cancellation = new CancellationTokenSource();
        await using var last = await _others.Mutex("b").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var first = await _interruptedLocks.Mutex("a").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = _interruptedLocks.AllOf("b", "a").TryAcquireAsync(WaitTimeout, cancellation.Token).AsTask();

        _time.InterruptAtRead(readNumber, cancellation.Cancel);
        await first.DisposeAsync().AsTask().WithTestTimeout();
        await EnsureInterruptedAsync("b");

        await Should.ThrowAsync<OperationCanceledException>(() => waiting.WithTestTimeout());
        await UntilFreeAsync("a");
    }

    // A wait can time out or be canceled at any moment, including while it moves from one queue to the next.
    [Fact]
    [Tier.System]
    public async Task Wait_that_times_out_or_is_canceled_at_any_moment_leaves_every_queue()
    {
        var timeouts = 0;
        var acquisitions = 0;
        var cancellations = 0;

        await Task.WhenAll(Enumerable.Range(0, 16).Select(worker => Task.Run(() => WorkAsync(worker)))).WithTestTimeout();

        timeouts.ShouldBePositive();
        acquisitions.ShouldBePositive();
        cancellations.ShouldBePositive();
        await Server.UntilNothingIsLeftAsync();

        async Task WorkAsync(int worker)
        {
            var random = new Random(worker);
            var multiLock = worker % 2 == 0 ? _locks.AllOf("a", "b", "c") : _locks.AllOf("c", "b", "a");
            for (var round = 0; round < 150; round++)
            {
                using var cancellation = new CancellationTokenSource();
                if (round % 2 == 0)
                    cancellation.CancelAfter(TimeSpan.FromMicroseconds(random.Next(6000)));
                try
                {
                    var lease = await multiLock.TryAcquireAsync(TimeSpan.FromMicroseconds(random.Next(1, 12_000)), cancellation.Token).WithTestTimeout();
                    if (lease is null)
                    {
                        Interlocked.Increment(ref timeouts);
                        continue;
                    }

                    Interlocked.Increment(ref acquisitions);
                    await Task.Delay(random.Next(2));
                    await lease.DisposeAsync().AsTask().WithTestTimeout();
                }
                catch (OperationCanceledException)
                {
                    Interlocked.Increment(ref cancellations);
                }
            }
        }
    }

    /// <summary>Waits for the interruption, or triggers it if the waiter joins the lock's queue before the chosen clock read occurs.</summary>
    private async Task EnsureInterruptedAsync(string name)
    {
        await Eventually.BecomesTrueAsync(
            async () => _time.WasInterrupted || (await Server.CliAsync("EXISTS", $"locks:{{{name}}}:queue")).Number == 1, "the waiter is in the second queue");
        _time.InterruptNow();
    }

    private Task UntilFreeAsync(string name) =>
        Eventually.BecomesTrueAsync(async () => (await Server.CliAsync("EXISTS", $"locks:{{{name}}}")).Number == 0, "the lock is free");

    private RedisLockProvider Open(TimeProvider? time = null) =>
        new(new RedisLockOptions { ConnectionString = Server.Endpoint, KeyPrefix = "locks", OperationDeadline = 2 * WaitTimeout }, time);

    /// <summary>
    /// A frozen clock that runs an action during one of its reads. The action runs on another thread, because it might have to wait for a gate that
    /// the reading thread holds.
    /// </summary>
    private sealed class InterruptedTime : TimeProvider
    {
        private static readonly TimeSpan MaxJoinTime = TimeSpan.FromMilliseconds(50);

        private readonly ManualTime _inner = new();
        private Action? _interrupt;
        private int _remainingReads;

        public override long TimestampFrequency => _inner.TimestampFrequency;

        public bool WasInterrupted => Volatile.Read(ref _interrupt) is null;

        public void InterruptAtRead(int readNumber, Action interrupt)
        {
            _remainingReads = readNumber;
            _interrupt = interrupt;
        }

        public void InterruptNow()
        {
            var interrupt = Interlocked.Exchange(ref _interrupt, null);
            if (interrupt is null)
                return;
            var other = new Thread(interrupt.Invoke);
            other.Start();
            other.Join(MaxJoinTime);
        }

        public void Advance(TimeSpan by) => _inner.Advance(by);

        public override DateTimeOffset GetUtcNow() => _inner.GetUtcNow();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            _inner.CreateTimer(callback, state, dueTime, period);

        public override long GetTimestamp()
        {
            if (!WasInterrupted)
            {
                var remaining = Interlocked.Decrement(ref _remainingReads);
                if (remaining == 0)
                    InterruptNow();
            }

            return _inner.GetTimestamp();
        }
    }
}
