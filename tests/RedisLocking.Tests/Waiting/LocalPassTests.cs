using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>
/// Verifies that a released lock is passed to the next waiter in the same process, if that waiter requested the same options.
/// </summary>
[Tier.Redis]
public sealed class LocalPassTests(RedisServerFixture redis)
{
    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    private readonly string _prefix = Providers.NewPrefix();

    private RedisServer Server => redis.Server;

    private string Key => $"{_prefix}:{{order:42}}";

    [Theory]
    [InlineData(50, 1)]
    [InlineData(600, 1)]
    [InlineData(2500, 2)]
    public async Task Local_waiters_are_served_in_order_with_one_token_request_per_2048_waiters(int count, int tokenRequests)
    {
        await using var here = await OpenAsync();
        var holder = await here.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var served = new List<(int Waiter, FencingToken Token, string LeaseId)>();
        var waiters = Enumerable.Range(0, count).Select(AcquireAndReleaseAsync).ToArray();
        var before = here.Network.ScriptCalls;

        await holder.DisposeAsync();
        await Task.WhenAll(waiters).WithTestTimeout();

        // Expect one token request per 2,048 waiters, plus the final release. The two extra calls allow for renewals if this takes 10 s.
        (here.Network.ScriptCalls - before).ShouldBeInRange(tokenRequests + 1, tokenRequests + 3);
        served.Select(turn => turn.Waiter).ShouldBe(Enumerable.Range(0, count));
        FencingToken[] tokens = [holder.FencingToken, .. served.Select(turn => turn.Token)];
        tokens.ShouldBeInOrder(SortDirection.Ascending);
        tokens.ShouldBeUnique();
        string[] leaseIds = [holder.LeaseId, .. served.Select(turn => turn.LeaseId)];
        leaseIds.ShouldBeUnique();
        here.CountHandoffs("local").ShouldBe(count);
        (await Server.GetKeysAsync(_prefix)).ShouldBe([$"{_prefix}:token"]);

        async Task AcquireAndReleaseAsync(int waiter)
        {
            await using var lease = await here.Locks.Mutex("order:42").AcquireAsync(LongWait);
            served.Add((waiter, lease.FencingToken, lease.LeaseId));
        }
    }

    [Fact]
    public async Task Next_holder_in_another_process_has_a_greater_token_than_all_local_holders()
    {
        await using var here = await OpenAsync();
        await using var elsewhere = await OpenAsync();
        var holder = await here.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiters = Enumerable.Range(0, 10).Select(async _ =>
        {
            await using var passed = await here.Locks.Mutex("order:42").AcquireAsync(LongWait);
            return passed.FencingToken;
        }).ToArray();
        await holder.DisposeAsync();
        var tokens = await Task.WhenAll(waiters).WithTestTimeout();

        await using var lease = await elsewhere.Locks.Mutex("order:42").AcquireAsync(LongWait).WithTestTimeout();

        lease.FencingToken.ShouldBeGreaterThan(tokens.Max());
    }

    [Fact]
    public async Task Passed_lease_is_invalid_and_cannot_affect_its_successor()
    {
        await using var here = await OpenAsync();
        var passed = await here.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = here.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        (await passed.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await using var lease = await waiting.WithTestTimeout();

        Should.Throw<LockLostException>(passed.ThrowIfLost).Message.ShouldContain("was released");

        // Releasing the passed lease again returns the original result, and must not release its successor.
        (await passed.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await passed.DisposeAsync();

        lease.ThrowIfLost();
        lease.LeaseId.ShouldNotBe(passed.LeaseId);
        (await Server.CliAsync("EXISTS", Key)).Number.ShouldBe(1);
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        (await Server.CliAsync("EXISTS", Key)).Number.ShouldBe(0);
    }

    [Fact]
    [Tier.System]
    public async Task Passed_lease_is_renewed_for_its_new_holder()
    {
        await using var here = await OpenAsync(options => options.Ttl = TimeSpan.FromSeconds(4.5));
        var holder = await here.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = here.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await holder.DisposeAsync();
        await using var lease = await waiting.WithTestTimeout();

        await Eventually.BecomesTrueAsync(
            () => here.Measured.Sum("redislocking.renewals", "redislocking.lock.kind=mutex redislocking.result=renewed") >= 4,
            "the lease was renewed for longer than its TTL");

        lease.ThrowIfLost();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Waiters_that_request_a_different_TTL_acquire_the_lock_through_Redis()
    {
        await using var here = await OpenAsync();
        var holder = await here.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var longer = here.Locks.Mutex("order:42", new LeaseOptions { Ttl = TimeSpan.FromMinutes(10) }).AcquireAsync(LongWait).AsTask();
        var shorter = here.Locks.Mutex("order:42", new LeaseOptions { Ttl = TimeSpan.FromMinutes(2) }).AcquireAsync(LongWait).AsTask();

        await holder.DisposeAsync();

        await using (await longer.WithTestTimeout())
        {
            (await Server.CliAsync("PTTL", Key)).Number.ShouldBeInRange(500_000, 600_000);
            shorter.IsCompleted.ShouldBeFalse();
        }

        await using (await shorter.WithTestTimeout())
        {
            (await Server.CliAsync("PTTL", Key)).Number.ShouldBeInRange(1, 120_000);
        }

        here.CountHandoffs("local").ShouldBe(0);
    }

    [Fact]
    [Tier.System]
    public async Task Waiter_with_a_different_MaxHold_is_not_passed_the_lock_and_its_limit_applies()
    {
        await using var here = await OpenAsync();
        var holder = await here.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var limited = here.Locks.Mutex("order:42", new LeaseOptions { MaxHold = TimeSpan.FromSeconds(2) }).AcquireAsync(LongWait).AsTask();

        await holder.DisposeAsync();

        await using var lease = await limited.WithTestTimeout();
        here.CountHandoffs("local").ShouldBe(0);
        await lease.UntilLostAsync(TimeSpan.FromSeconds(30));
        Should.Throw<LockLostException>(lease.ThrowIfLost).Message.ShouldContain("maximum allowed time");
    }

    [Fact]
    [Tier.System]
    public async Task MaxHold_restarts_for_each_holder_of_a_passed_mutex()
    {
        var options = new LeaseOptions { MaxHold = TimeSpan.FromSeconds(2) };
        await using var here = await OpenAsync();
        var holder = await here.Locks.Mutex("order:42", options).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = here.Locks.Mutex("order:42", options).AcquireAsync(LongWait).AsTask();

        // The first holder uses half of MaxHold, so the next holder would have only one second left if the limit didn't restart.
        await Task.Delay(TimeSpan.FromSeconds(1));
        var startedAt = TimeProvider.System.GetTimestamp();
        await holder.DisposeAsync();

        await using var lease = await waiting.WithTestTimeout();
        await lease.UntilLostAsync(TimeSpan.FromSeconds(30));

        TimeProvider.System.GetElapsedTime(startedAt).ShouldBeGreaterThan(TimeSpan.FromSeconds(1.5));
    }

    // Use a 10-second pass budget, so that a busy machine doesn't affect these tests.
    private Task<Peer> OpenAsync(Action<RedisLockOptions>? configure = null) => Peer.OpenAsync(Server, _prefix, options =>
    {
        options.LocalPassBudget = TimeSpan.FromSeconds(10);
        configure?.Invoke(options);
    });
}
