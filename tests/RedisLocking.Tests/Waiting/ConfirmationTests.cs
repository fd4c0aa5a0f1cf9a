using RedisLocking.Leases;
using RedisLocking.Tests.Permits;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>Verifies that a reply from Redis confirms only the entry that it refers to, as of the time its request was sent.</summary>
[Tier.Redis]
public sealed class ConfirmationTests(RedisServerFixture redis) : TwoPeersTestBase(redis)
{
    private static readonly TimeSpan Budget = new RedisLockOptions().LocalPassBudget;

    [Fact]
    public async Task Reply_that_arrives_during_shutdown_leaves_the_mutex_of_a_working_holder_in_Redis()
    {
        await using var busy = await OpenWithTurnsAsync();
        var (holder, waiter) = await AcquireWithConfirmationInFlightAsync(busy);

        var closing = busy.Locks.DisposeAsync().AsTask();
        await Should.ThrowAsync<LockUnavailableException>(() => waiter);
        await holder.UntilLostAsync(TestTimeouts.ServerCall);
        busy.Network.PassReplies();
        await Eventually.BecomesTrueAsync(() => !holder.Entry.Tokens.HasPendingRequest, "the reply has arrived");

        (await CreateLock(Elsewhere, "mutex").TryAcquireAsync(TimeSpan.Zero).WithTestTimeout()).ShouldBeNull();
        (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await closing.WithTestTimeout();
    }

    [Fact]
    public async Task Reply_that_arrives_after_the_release_starts_no_sweep()
    {
        await using var busy = await OpenWithTurnsAsync();
        using var cancellation = new CancellationTokenSource();
        var (holder, waiter) = await AcquireWithConfirmationInFlightAsync(busy, cancellation.Token);
        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => waiter);

        // With a background release, the coordinator discards the entry before either reply arrives.
        await holder.DisposeAsync();
        busy.Network.PassReplies();
        await Eventually.BecomesTrueAsync(() => !holder.Entry.Tokens.HasPendingRequest, "the reply has arrived");

        (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        busy.Locks.SweepCount.ShouldBe(0);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Release_after_the_budget_reports_the_current_state_although_an_older_reply_is_in_flight(bool isLost)
    {
        await using var busy = await OpenWithTurnsAsync();
        var (holder, waiter) = await AcquireWithConfirmationInFlightAsync(busy);
        if (isLost)
            await Server.CliAsync("DEL", Key);
        Time.Advance(Budget);

        var release = holder.ReleaseAsync().AsTask();
        busy.Network.PassReplies();

        (await release.WithTestTimeout()).ShouldBe(!isLost);
        await using var next = (RedisLease)await waiter;
        (next.Entry == holder.Entry).ShouldBe(!isLost);
    }

    [Fact]
    public async Task Reply_for_one_permit_does_not_confirm_another_permit_that_Redis_has_lost()
    {
        var older = await WaitAsync(Here, "semaphore", permits: 2);
        var younger = await WaitAsync(Here, "semaphore", permits: 2);
        older = await PassPermitAsync(older, expectedJoinCount: 1);
        younger = await PassPermitAsync(younger, expectedJoinCount: 2);

        // Simulate a server that has lost the younger permit, which another process then acquires.
        await Server.CliAsync("ZREM", Key, ((RedisLease)younger).Entry.Id);
        await using var competitor = await WaitAsync(Elsewhere, "semaphore", permits: 2);

        // Passing the older permit gets a reply within the budget, but the younger permit's last confirmation becomes older than the budget.
        Time.Advance(0.75 * Budget);
        older = await PassPermitAsync(older, expectedJoinCount: 3);
        var waiter = WaitAsync(Here, "semaphore", permits: 2);
        Time.Advance(0.75 * Budget);

        (await younger.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        await older.DisposeAsync();
        await AwaitAndReleaseAsync(waiter);
    }

    private static void ConfigureTurns(RedisLockOptions options)
    {
        options.MaxTurn = TimeSpan.FromMilliseconds(25);
        options.ReleaseInBackground = true;
    }

    private Task<Peer> OpenWithTurnsAsync() => Peer.OpenAsync(Server, Prefix, ConfigureTurns, Time);

    /// <summary>
    /// Returns the holder of a mutex and one waiter. Redis has run the request that confirms the entry, but the proxy holds back its reply.
    /// </summary>
    private async Task<(RedisLease Holder, Task<ILockLease> Waiter)> AcquireWithConfirmationInFlightAsync(Peer peer, CancellationToken cancellation = default)
    {
        peer.Network.HoldReplies();
        var first = WaitAsync(peer, "mutex");
        var second = CreateLock(peer, "mutex").AcquireAsync(LongWait, cancellation).AsTask().WithTestTimeout();
        await Eventually.BecomesTrueAsync(async () => (await Server.CliAsync("EXISTS", Key)).Number == 1, "Redis has granted the mutex");
        var counter = await ReadTokenCounterAsync();

        // The round trip uses up the budget, so the confirmation is sent as soon as the first caller has the mutex.
        peer.Network.HoldRequests();
        Time.Advance(Budget);
        peer.Network.PassReplies();
        var holder = (RedisLease)await first;

        peer.Network.HoldReplies();
        peer.Network.PassRequests();
        await Eventually.BecomesTrueAsync(async () => await ReadTokenCounterAsync() > counter, "Redis has run the confirmation");
        return (holder, second);
    }

    private async Task<long> ReadTokenCounterAsync() => (await Server.CliAsync("GET", $"{Prefix}:token")).Number;

    /// <summary>Passes a permit to a new waiter. That waiter arrived after the last tokens were reserved, so the pass needs a reply from Redis.</summary>
    private async Task<ILockLease> PassPermitAsync(ILockLease holder, int expectedJoinCount)
    {
        var waiter = WaitAsync(Here, "semaphore", permits: 2);
        await Here.UntilJoinedAsync(expectedJoinCount, "semaphore");
        (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        return await waiter;
    }
}
