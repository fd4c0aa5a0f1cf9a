using RedisLocking.Leases;
using RedisLocking.Tests.Diagnostics;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Leases;

/// <summary>Tests application loggers, listeners, and callbacks that block or throw.</summary>
[Tier.System]
public sealed class ApplicationCodeTests : IAsyncDisposable
{
    private static readonly TimeSpan Ttl = TimeSpan.FromMinutes(10);

    private readonly ApplicationTelemetry _application = new();
    private readonly ManualTime _time = new();
    private readonly TcpProxy _network;
    private readonly RedisLockProvider _locks;

    public ApplicationCodeTests(RedisServerFixture redis)
    {
        _network = TcpProxy.Start(redis.Server.Port);
        var options = new RedisLockOptions
        {
            ConnectionString = $"{_network.Endpoint},connectTimeout=60000",
            KeyPrefix = Providers.NewPrefix(),
            Ttl = Ttl,
            OperationDeadline = TimeSpan.FromMinutes(1),
        };
        _locks = new RedisLockProvider(options, _time, _application, _application.Measured);
    }

    public async ValueTask DisposeAsync()
    {
        _application.Dispose();
        await _network.DisposeAsync();
        _locks.Dispose();
    }

    [Fact]
    public async Task Leases_are_renewed_while_the_logger_and_the_metrics_listener_block()
    {
        var lease = (RedisLease)await _locks.Mutex("job").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        _application.Block();

        for (var renewal = 0; renewal < 5; renewal++)
        {
            var previousExpiration = lease.Entry.ExpiresAt;
            await AdvanceAsync((Ttl / 3) + TimeSpan.FromSeconds(1));
            await Eventually.BecomesTrueAsync(() => lease.Entry.ExpiresAt > previousExpiration, "the lease was renewed");
            await Eventually.BecomesTrueAsync(() => !lease.Entry.IsRenewing, "the next renewal is scheduled");
        }

        lease.ThrowIfLost();
        _application.Unblock();
        await Eventually.BecomesTrueAsync(() => _application.Logged.Count("longer than its TTL") == 1, "the line was written later");
    }

    [Theory]
    [InlineData(false, 200)]
    [InlineData(true, 20_000)]
    public async Task Every_holder_is_notified_of_a_loss_in_time_while_the_logger_and_the_metrics_listener_block(bool inSession, int count)
    {
        var session = inSession ? await _locks.OpenSessionAsync().WithTestTimeout() : null;
        var lostTokens = await HoldAsync(count, name => session?.Mutex(name) ?? _locks.Mutex(name));
        _network.HoldRequests();
        _application.Block();

        // A large session signals the loss earlier, because canceling its cancellation tokens takes time.
        await AdvanceAsync(Ttl - LeaseClock.GetMargin(Ttl) - TimeSpan.FromMilliseconds(inSession ? 100 : 0));

        lostTokens.Count(token => token.IsCancellationRequested).ShouldBe(count);
        _application.Unblock();
        await Eventually.BecomesTrueAsync(
            () => _application.Measured.Sum("redislocking.leases.held", "redislocking.lock.kind=mutex") == 0, "all losses were counted");
    }

    [Fact]
    public async Task Caller_that_is_blocked_in_the_metrics_listener_does_not_delay_the_timer()
    {
        var lostTokens = await HoldAsync(1, _ => _locks.Mutex("job"));
        _network.HoldRequests();
        _application.Block();
        _ = Task.Run(() => _locks.Mutex("job").TryAcquireAsync(Ttl).AsTask());
        await Eventually.BecomesTrueAsync(() => _application.IsBusy, "the waiter is being counted");

        await AdvanceAsync(Ttl);

        lostTokens[0].IsCancellationRequested.ShouldBeTrue();
    }

    [Fact]
    public async Task Blocking_Lost_callbacks_do_not_delay_the_callbacks_of_other_leases()
    {
        var unblock = new TaskCompletionSource();
        var lostTokens = await HoldAsync(200, name => _locks.Mutex(name));

        // The callback of every tenth lease blocks. All other callbacks must still run.
        var notified = lostTokens.Where((_, index) => index % 10 != 0).Select(token => token.WaitForCancellationAsync()).ToArray();
        foreach (var token in lostTokens.Where((_, index) => index % 10 == 0))
            token.Register(unblock.Task.Wait);
        _network.HoldRequests();
        try
        {
            await AdvanceAsync(Ttl);

            lostTokens.ShouldAllBe(token => token.IsCancellationRequested);
            await Task.WhenAll(notified);
        }
        finally
        {
            unblock.SetResult();
        }
    }

    [Fact]
    public async Task Throwing_logger_and_metrics_listener_do_not_fail_any_call()
    {
        _application.StartThrowing();

        var first = await _locks.Mutex("job").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var second = _locks.Mutex("job").AcquireAsync(Ttl).AsTask();

        (await first.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        (await (await second.WithTestTimeout()).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Session_holders_are_notified_before_the_session_locks_are_released()
    {
        var session = await _locks.OpenSessionAsync().WithTestTimeout();
        var lostTokens = await HoldAsync(100, name => session.Mutex(name));
        var callsBefore = _network.ScriptCalls;
        _application.Block();

        var closing = session.CloseAsync().AsTask();

        await Task.WhenAll(lostTokens.Select(token => token.WaitForCancellationAsync()));
        _network.ScriptCalls.ShouldBe(callsBefore);
        _application.Unblock();
        (await closing.WithTestTimeout()).ShouldBeTrue();
    }

    /// <summary>Acquires the specified number of locks, and returns the <c>Lost</c> token of each lease.</summary>
    private async Task<CancellationToken[]> HoldAsync(int count, Func<LockName, IDistributedLock> createLock)
    {
        await _locks.UntilProbesCompleteAsync();
        var acquisitions = Enumerable.Range(0, count).Select(async index =>
        {
            var lease = await createLock($"device:{index}").AcquireAsync(TimeSpan.Zero);
            return lease.Lost;
        });
        return await Task.WhenAll(acquisitions).WithTestTimeout();
    }

    // Timers fire on the thread that advances the clock, which would hang if they called application code.
    private Task AdvanceAsync(TimeSpan by) => Task.Run(() => _time.Advance(by)).WithTestTimeout();
}
