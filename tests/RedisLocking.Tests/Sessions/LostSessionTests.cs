using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Sessions;

/// <summary>Verifies that losing a session loses all its leases, and that later calls from its process don't affect the next holder.</summary>
[Tier.System]
public sealed class LostSessionTests : DedicatedRedisTestBase
{
    private static readonly TimeSpan LongDuration = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan ShortTtl = TimeSpan.FromSeconds(4);

    private Peer _here = null!;
    private Peer _elsewhere = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _here = DisposeAfterTest(await Peer.OpenAsync(Server, configure: options => options.OperationDeadline = TimeSpan.FromSeconds(5)));
        _elsewhere = DisposeAfterTest(await Peer.OpenAsync(Server));
    }

    [Fact]
    public async Task Session_Lost_fires_before_the_key_expires_when_the_server_is_paused()
    {
        var time = new ManualTime();
        await using var peer = await Peer.OpenAsync(Server, time: time);
        var session = await peer.Locks.OpenSessionAsync(LongDuration).AsTask().WithTestTimeout();
        var lease = await session.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var sessionLost = session.Lost;
        var leaseLost = lease.Lost;
        Server.Pause();
        try
        {
            // Redis started its TTL after this process did, so the key outlasts this interval.
            time.Advance(LongDuration - TimeSpan.FromMilliseconds(1));

            await sessionLost.WaitForCancellationAsync();
            await leaseLost.WaitForCancellationAsync();
            Should.Throw<LockLostException>(lease.ThrowIfLost);
        }
        finally
        {
            Server.Resume();
        }
    }

    [Fact]
    public async Task Deleted_session_and_all_its_leases_are_lost_at_the_next_renewal()
    {
        var session = await _here.Locks.OpenSessionAsync(ShortTtl).AsTask().WithTestTimeout();
        var leases = await AcquireAsync(session, count: 300);

        await Server.DeleteSessionAsync();
        await using var next = await _elsewhere.Locks.Mutex("order:7").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await session.Lost.WaitForCancellationAsync();
        foreach (var lease in leases)
            await lease.Lost.WaitForCancellationAsync();
        (await Server.CliAsync("KEYS", "locks:session:*")).Texts.ShouldBeEmpty();
        next.FencingToken.ShouldBeGreaterThan(leases[7].FencingToken);
        (await session.CloseAsync().WithTestTimeout()).ShouldBeFalse();
        next.ThrowIfLost();

        // A lease whose loss the timer is still reporting is released in the background. Otherwise, its key would remain for an hour.
        await Eventually.BecomesTrueAsync(
            async () => (await Server.GetKeysAsync()) is ["locks:token", "locks:{order:7}"], "only the counter and the next holder's lock are left");
    }

    [Fact]
    public async Task Flush_loses_the_session_and_the_next_holder_gets_a_greater_token()
    {
        var session = await _here.Locks.OpenSessionAsync(ShortTtl).AsTask().WithTestTimeout();
        var leases = await AcquireAsync(session, count: 3);

        await Server.CliAsync("FLUSHALL");
        await using var next = await _elsewhere.Locks.Mutex("order:0").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await session.Lost.WaitForCancellationAsync();
        await leases[2].Lost.WaitForCancellationAsync();
        next.FencingToken.ShouldBeGreaterThan(leases.Max(lease => lease.FencingToken));
    }

    [Fact]
    public async Task Delayed_renewal_does_not_recreate_an_expired_session()
    {
        var time = new ManualTime();
        await using var peer = await Peer.OpenAsync(Server, time: time);
        var session = await peer.Locks.OpenSessionAsync(LongDuration).AsTask().WithTestTimeout();
        var lease = await session.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var sessionKey = await Server.GetSessionKeyAsync();

        var delayedRenewal = peer.Network.DetainNextRequestContaining(sessionKey);
        time.Advance(LongDuration / 3);
        await time.AdvanceSlowlyUntilAsync(delayedRenewal.Caught.WithTestTimeout());
        await peer.DisconnectAsync();
        time.Advance(LongDuration);
        await Server.CliAsync("DEL", sessionKey);
        await using var next = await _elsewhere.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await delayedRenewal.DeliverAsync().WithTestTimeout();

        (await Server.CliAsync("EXISTS", sessionKey)).Number.ShouldBe(0);
        await session.Lost.WaitForCancellationAsync();
        Should.Throw<LockLostException>(lease.ThrowIfLost);
        next.ThrowIfLost();
    }

    [Fact]
    public async Task Handoff_to_a_session_that_expires_before_receiving_it_goes_to_the_next_waiter()
    {
        var time = new ManualTime();
        await using var peer = await Peer.OpenAsync(Server, time: time);
        var session = await peer.Locks.OpenSessionAsync(LongDuration).AsTask().WithTestTimeout();
        var holder = await _elsewhere.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var unreachableWaiter = session.Mutex("order:42").AcquireAsync(LongDuration).AsTask();
        await peer.UntilJoinedAsync();
        var sessionKey = await Server.GetSessionKeyAsync();
        await using var third = await Peer.OpenAsync(Server);
        var next = third.Locks.Mutex("order:42").AcquireAsync(LongDuration).AsTask();
        await Server.UntilQueuedAsync("locks:{order:42}", entries: 2);
        await using var subscriber = await Server.ConnectAsync();
        await subscriber.SendAsync("SUBSCRIBE", peer.WakeChannel);

        // From here on, the session's process sends and receives nothing. The lock is handed off to it, and then the session is deleted.
        peer.Network.HoldRequests();
        peer.Network.HoldReplies();
        await holder.DisposeAsync();
        await Eventually.BecomesTrueAsync(
            async () => (await subscriber.ReadAsync()).Texts[2]!.EndsWith("locks:{order:42}", StringComparison.Ordinal), "the handoff is published");
        await Server.CliAsync("DEL", sessionKey);

        await using var lease = await next.WithTestTimeout();
        lease.FencingToken.ShouldBeGreaterThan(holder.FencingToken);

        // Deliver the message after the handoff window. If it arrived sooner, the caller would get a lease and lose it at the first renewal, as with
        // any deleted key.
        time.Advance(TimeSpan.FromSeconds(1.1));
        peer.Network.PassRequests();
        peer.Network.PassReplies();
        await Should.ThrowAsync<LockException>(() => time.AdvanceSlowlyUntilAsync(unreachableWaiter.WithTestTimeout()));
        (await Server.CliAsync("GET", "locks:{order:42}")).Text!.TrimEnd('+').ShouldBe(lease.LeaseId);
        lease.ThrowIfLost();
    }

    [Fact]
    public async Task Single_session_lock_that_the_server_lost_is_detected_after_a_reconnect()
    {
        await using var session = await _here.Locks.OpenSessionAsync(LongDuration).AsTask().WithTestTimeout();
        var leases = await AcquireAsync(session, count: 3);
        await Server.CliAsync("DEL", "locks:{order:1}");

        _here.Network.DropConnections();

        await leases[1].Lost.WaitForCancellationAsync();
        session.Lost.IsCancellationRequested.ShouldBeFalse();
        leases[0].ThrowIfLost();
        leases[2].ThrowIfLost();
    }

    [Fact]
    public async Task Session_lock_is_not_passed_to_a_waiter_outside_the_session()
    {
        await using var session = await _here.Locks.OpenSessionAsync(LongDuration).AsTask().WithTestTimeout();
        var holder = await session.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var outside = _here.Locks.Mutex("order:42").AcquireAsync(LongDuration).AsTask();
        await Server.UntilQueuedAsync("locks:{order:42}");
        var inside = session.Mutex("order:42").AcquireAsync(LongDuration).AsTask();

        await holder.DisposeAsync();

        var first = await Task.WhenAny(outside, inside).WithTestTimeout();
        var second = first == outside ? inside : outside;
        await (await first).DisposeAsync();
        await (await second.WithTestTimeout()).DisposeAsync();

        // Only the ID of a session's lease contains "@", followed by the session ID.
        (await inside).LeaseId.ShouldContain("@");
        (await outside).LeaseId.ShouldNotContain("@");
    }

    [Theory]
    [InlineData("opened")]
    [InlineData("granted")]
    public async Task Session_open_and_acquire_are_recovered_when_the_connection_drops_before_the_reply(string step)
    {
        ILockSession session;
        if (step == "opened")
        {
            var cut = _elsewhere.Network.CutAfterNextRequestContaining(":session:");
            session = await _elsewhere.Locks.OpenSessionAsync(LongDuration).AsTask().WithTestTimeout();
            await cut.WithTestTimeout();
        }
        else
        {
            session = await _elsewhere.Locks.OpenSessionAsync(LongDuration).AsTask().WithTestTimeout();
        }

        var acquireCut = step == "granted" ? _elsewhere.Network.CutAfterNextRequestContaining("locks:{order:42}") : Task.CompletedTask;
        var lease = await session.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await acquireCut.WithTestTimeout();

        (await _here.Locks.Mutex("order:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        lease.ThrowIfLost();
        (await session.CloseAsync().WithTestTimeout()).ShouldBeTrue();
        await Eventually.BecomesTrueAsync(async () => (await Server.GetKeysAsync()) is ["locks:token"], "only the counter is left");
    }

    [Fact]
    public async Task Session_close_that_gets_no_reply_throws_and_frees_the_locks_after_a_reconnect()
    {
        var session = await _here.Locks.OpenSessionAsync(LongDuration).AsTask().WithTestTimeout();
        var leases = await AcquireAsync(session, count: 300);
        await _here.DisconnectAsync();

        await Should.ThrowAsync<LockUnavailableException>(() => session.CloseAsync().WithTestTimeout());
        foreach (var lease in leases)
            Should.Throw<LockLostException>(lease.ThrowIfLost);

        _here.Network.AcceptConnections();
        await using var next = await _elsewhere.Locks.Mutex("order:7").AcquireAsync(LongDuration).WithTestTimeout();
    }

    private static Task<ILockLease[]> AcquireAsync(ILockSession session, int count) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(number => session.Mutex($"order:{number}").AcquireAsync(TimeSpan.Zero).AsTask())).WithTestTimeout();
}
