using RedisLocking.TestSupport;
using RedisLocking.Waiting;

namespace RedisLocking.Tests.Waiting;

/// <summary>Verifies that a quiet waiter, which sends a call only every few seconds after waiting for a while, still detects changes in time.</summary>
[Tier.System]
public sealed class QuietWaiterTests : DedicatedRedisTestBase
{
    private const string Key = "locks:{order:42}";
    private const string RemoteQueueTags = "redislocking.lock.kind=mutex redislocking.queue=remote";

    private static readonly TimeSpan LongDuration = TimeSpan.FromHours(1);
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(250);

    private readonly ManualTime _time = new();
    private Peer _holder = null!;
    private Peer _quiet = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _holder = DisposeAfterTest(await Peer.OpenAsync(Server));
        _quiet = DisposeAfterTest(await Peer.OpenAsync(Server, time: _time));
    }

    [Theory]
    [InlineData("mutex")]
    [InlineData("semaphore")]
    [InlineData("write")]
    public async Task A_quiet_waiter_is_served_by_the_message(string kind)
    {
        var held = await CreateLock(_holder, kind).AcquireAsync(TimeSpan.Zero);
        var waiting = CreateLock(_quiet, kind).AcquireAsync(LongDuration).AsTask();
        await UntilQuietAsync(kind);

        await held.DisposeAsync();

        await using var lease = await waiting.WithTestTimeout();
        lease.FencingToken.ShouldBeGreaterThan(held.FencingToken);
    }

    [Theory]
    [InlineData("mutex")]
    [InlineData("semaphore")]
    [InlineData("write")]
    public async Task Paused_first_waiter_delays_a_quiet_waiter_only_for_the_handoff_window(string kind)
    {
        await using var pausedPeer = await Peer.OpenAsync(Server, time: new ManualTime());
        var held = await CreateLock(_holder, kind).AcquireAsync(TimeSpan.Zero);
        _ = CreateLock(pausedPeer, kind).AcquireAsync(LongDuration).AsTask();
        await pausedPeer.UntilJoinedAsync(kind: kind);
        var waiting = CreateLock(_quiet, kind).AcquireAsync(LongDuration).AsTask();
        await UntilQuietAsync(kind);

        pausedPeer.Network.HoldReplies();
        await held.DisposeAsync();

        // The handoff window expires on the clock of Redis, so it needs real time.
        await Task.Delay(WaitTimes.HandoffWindow);

        await using var lease = await AdvanceUntilAcquiredAsync(waiting, TimeSpan.FromSeconds(1.01));
        lease.FencingToken.ShouldBeGreaterThan(held.FencingToken);
        await pausedPeer.DisconnectAsync();
    }

    [Theory]
    [InlineData("mutex")]
    [InlineData("write")]
    public async Task Quiet_waiter_polls_when_the_MinHold_of_a_released_lease_expires(string kind)
    {
        // This holder's clock is frozen, so the entire MinHold remains at the release.
        await using var holder = await Peer.OpenAsync(Server, time: new ManualTime());
        var options = new LeaseOptions { Ttl = LongDuration, MinHold = TimeSpan.FromMilliseconds(200) };
        var requested = kind == "mutex" ? holder.Locks.Mutex("order:42", options) : holder.Locks.WriteLock("order:42", options);
        var held = await requested.AcquireAsync(TimeSpan.Zero);
        var waiting = CreateLock(_quiet, kind).AcquireAsync(LongDuration).AsTask();
        await UntilQuietAsync(kind);

        await held.DisposeAsync();

        // The MinHold expires on the clock of Redis, so it needs real time.
        await Task.Delay(Step);

        await using var lease = await AdvanceUntilAcquiredAsync(waiting, Step);
        lease.FencingToken.ShouldBeGreaterThan(held.FencingToken);
    }

    [Theory]
    [InlineData("mutex")]
    [InlineData("write")]
    public async Task Quiet_waiter_that_moves_into_the_first_16_positions_polls_within_a_handoff_window(string kind)
    {
        await CreateLock(_holder, kind).AcquireAsync(TimeSpan.Zero);
        await using var leavingPeer = await Peer.OpenAsync(Server, time: new ManualTime());
        using var cancellation = new CancellationTokenSource();
        _ = CreateLock(leavingPeer, kind).AcquireAsync(LongDuration, cancellation.Token).AsTask();
        await leavingPeer.UntilJoinedAsync(kind: kind);

        // Add 15 simulated waiters, so that the quiet waiter is the 17th in the queue until the first one leaves.
        var kindSuffix = kind == "write" ? "w" : "";
        for (var position = 1; position < 16; position++)
            await Server.CliAsync("ZADD", Key + ":queue", $"{position + 2}", $"v1/web/1/oaaaaaaaaaaa/{position}{kindSuffix}");
        var waiting = CreateLock(_quiet, kind).AcquireAsync(LongDuration).AsTask();
        await UntilQuietAsync(kind);

        await cancellation.CancelAsync();
        await Server.UntilQueuedAsync(Key, entries: 16);

        // Remove the simulated waiters and the holder without a message, so that only a poll can find the lock free.
        await Server.CliAsync("ZREMRANGEBYRANK", Key + ":queue", "0", "14");
        await Server.CliAsync("DEL", Key);

        await using var lease = await AdvanceUntilAcquiredAsync(waiting, TimeSpan.FromSeconds(1.01));
        lease.Lost.IsCancellationRequested.ShouldBeFalse();
    }

    [Fact]
    public async Task New_waiter_polls_when_a_short_lease_expires_rather_than_an_interval_later()
    {
        await Server.CliAsync("SET", Key, "v1/web/1/oaaaaaaaaaaa/1", "PX", "200");
        var waiting = _quiet.Locks.Mutex("order:42").AcquireAsync(LongDuration).AsTask();

        // On a busy machine, the lease might expire before the first call.
        await Eventually.BecomesTrueAsync(
            () => waiting.IsCompleted || _quiet.Measured.Count("redislocking.queue.length", RemoteQueueTags) > 0, "the waiter is queued");

        // Expire the simulated holder's lease now, unless the key already belongs to the waiter.
        await Server.CliAsync("PEXPIRE", Key, waiting.IsCompleted ? "60000" : "0");
        _time.Advance(TimeSpan.FromMilliseconds(210));

        await using var lease = await waiting.WithTestTimeout();
        lease.Lost.IsCancellationRequested.ShouldBeFalse();
    }

    [Fact]
    public async Task Quiet_waiter_polls_when_the_lease_of_a_dead_holder_expires()
    {
        await Server.CliAsync("SET", Key, "v1/web/1/oaaaaaaaaaaa/1");
        var waiting = _quiet.Locks.Mutex("order:42").AcquireAsync(LongDuration).AsTask();
        await UntilQuietAsync();

        // The next keep-alive finds a lease with at most three seconds left.
        await Server.CliAsync("PEXPIRE", Key, "3000");
        await UntilNextCallAsync();

        // Expire the lease now instead of waiting for three seconds of real time.
        await Server.CliAsync("PEXPIRE", Key, "0");

        _time.Advance(TimeSpan.FromSeconds(3.01));
        await using var lease = await waiting.WithTestTimeout();
        lease.Lost.IsCancellationRequested.ShouldBeFalse();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Caller_that_acquires_the_lock_of_an_expired_session_hands_it_off_to_the_quiet_waiter(bool usesMultiLock)
    {
        await using var session = await _holder.Locks.OpenSessionAsync();
        await using var orphan = await session.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var waiting = _quiet.Locks.Mutex("order:42").AcquireAsync(LongDuration).AsTask();
        await UntilQuietAsync();

        // Delete the session's key, as if the session had expired.
        await Server.CliAsync("DEL", (await Server.GetKeysAsync("locks:session")).Single());

        await using var other = await Peer.OpenAsync(Server);
        var mutex = other.Locks.Mutex("order:42");
        var requested = usesMultiLock ? other.Locks.AllOf(mutex, other.Locks.Mutex("order:43")) : mutex;
        var otherLease = await requested.AcquireAsync(TimeSpan.Zero);
        await otherLease.DisposeAsync();

        await using var lease = await waiting.WithTestTimeout();
        lease.FencingToken.ShouldBeGreaterThan(orphan.FencingToken);
    }

    [Fact]
    public async Task Reader_does_not_become_quiet_behind_a_writer_that_is_killed()
    {
        await using var killed = await Peer.OpenAsync(Server, time: new ManualTime());
        await using var reading = await _holder.Locks.ReadLock("order:42").AcquireAsync(TimeSpan.Zero);
        _ = killed.Locks.WriteLock("order:42").AcquireAsync(LongDuration).AsTask();
        await killed.UntilJoinedAsync(kind: "write");
        var waiting = _quiet.Locks.ReadLock("order:42").AcquireAsync(LongDuration).AsTask();
        await _quiet.UntilJoinedAsync(kind: "read");

        // Give the reader time in which it could become quiet.
        for (var call = 0; call < 6; call++)
            await UntilNextCallAsync();

        await killed.DisconnectAsync();
        await Server.UntilUnsubscribedAsync(killed);

        await using var lease = await AdvanceUntilAcquiredAsync(waiting, TimeSpan.FromSeconds(1.01));
        lease.FencingToken.ShouldBeGreaterThan(reading.FencingToken);
    }

    [Fact]
    public async Task A_lost_connection_wakes_a_quiet_waiter()
    {
        await using var held = await _holder.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var waiting = _quiet.Locks.Mutex("order:42").AcquireAsync(LongDuration).AsTask();
        await UntilQuietAsync();

        // Free the lock without a message, and then drop the waiter's subscription.
        await Server.CliAsync("FLUSHALL");
        await Server.CliAsync("CLIENT", "KILL", "TYPE", "pubsub");
        await Server.UntilSubscribedAsync(_quiet);

        await using var lease = await AdvanceUntilAcquiredAsync(waiting, Step + TimeSpan.FromMilliseconds(10));
        lease.FencingToken.ShouldBeGreaterThan(held.FencingToken);
    }

    [Fact]
    public async Task Waiter_whose_messages_stop_silently_resumes_polling_four_times_per_second()
    {
        var held = await _holder.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var waiting = _quiet.Locks.Mutex("order:42").AcquireAsync(LongDuration).AsTask();
        await UntilQuietAsync();

        // Deny PUBLISH, which stops the messages without closing a connection.
        await Server.CliAsync("ACL", "SETUSER", "default", "-publish");
        await UntilNextCallAsync();

        (await UntilNextCallAsync()).ShouldBeLessThan(TimeSpan.FromSeconds(4));
        await held.DisposeAsync();
        await using var lease = await AdvanceUntilAcquiredAsync(waiting, Step + TimeSpan.FromMilliseconds(10));
        lease.FencingToken.ShouldBeGreaterThan(held.FencingToken);
    }

    [Fact]
    public async Task Quiet_wait_that_expires_acquires_a_lock_that_was_deleted()
    {
        await using var held = await _holder.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var waiting = await StartQuietWaitAsync(TimeSpan.FromSeconds(1));

        await Server.CliAsync("DEL", Key);
        _time.Advance(TimeSpan.FromSeconds(1.01));

        await using var lease = await waiting.WithTestTimeout();
        lease.ShouldNotBeNull();
    }

    [Fact]
    public async Task Quiet_wait_that_expires_while_Redis_is_unresponsive_throws_instead_of_reporting_a_conflict()
    {
        await using var held = await _holder.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var waiting = await StartQuietWaitAsync(TimeSpan.FromSeconds(1));

        _quiet.Network.HoldReplies();
        await Eventually.BecomesTrueAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromSeconds(1));
                return waiting.IsCompleted;
            },
            "the wait has completed");

        await Should.ThrowAsync<LockUnavailableException>(waiting);
    }

    [Fact]
    public async Task Waiters_of_many_locks_share_their_calls()
    {
        const int Locks = 1000;
        await using var holderSession = await _holder.Locks.OpenSessionAsync();
        await Task.WhenAll(Enumerable.Range(0, Locks).Select(number => holderSession.Mutex($"order:{number}").AcquireAsync(TimeSpan.Zero).AsTask()));
        _ = Enumerable.Range(0, Locks).Select(number => _quiet.Locks.Mutex($"order:{number}").AcquireAsync(LongDuration).AsTask()).ToList();
        await _quiet.UntilJoinedAsync(Locks);
        var before = _quiet.Network.ScriptCalls;

        // Replies are held back, as on a network, so that the number of calls does not depend on this machine.
        _quiet.Network.HoldReplies();
        _time.Advance(Step + TimeSpan.FromMilliseconds(10));
        _quiet.Network.PassReplies();

        await Eventually.BecomesTrueAsync(
            () => _quiet.Measured.Sum("redislocking.call.locks", "redislocking.operation=stay") >= Locks, "each queue entry was kept alive");
        (_quiet.Network.ScriptCalls - before).ShouldBeLessThan(20);
    }

    private static IDistributedLock CreateLock(Peer peer, string kind) => kind switch
    {
        "mutex" => peer.Locks.Mutex("order:42"),
        "semaphore" => peer.Locks.Semaphore("order:42", 1),
        _ => peer.Locks.WriteLock("order:42"),
    };

    /// <summary>Starts a wait that inherits a queue entry that is already quiet from a previous waiter.</summary>
    private async Task<Task<ILockLease?>> StartQuietWaitAsync(TimeSpan wait)
    {
        using var previousWait = new CancellationTokenSource();
        _ = _quiet.Locks.Mutex("order:42").AcquireAsync(LongDuration, previousWait.Token).AsTask();
        await UntilQuietAsync();
        var waiting = _quiet.Locks.Mutex("order:42").TryAcquireAsync(wait).AsTask();
        await previousWait.CancelAsync();
        return waiting;
    }

    /// <summary>Completes right after a call, once the interval between calls is at least 4.5 seconds.</summary>
    private async Task UntilQuietAsync(string kind = "mutex")
    {
        await _quiet.UntilJoinedAsync(kind: kind);
        for (var calls = 0; ; calls++)
        {
            var interval = await UntilNextCallAsync();
            if (interval >= TimeSpan.FromSeconds(4.5))
                return;
            calls.ShouldBeLessThan(100, "the waiter never becomes quiet");
        }
    }

    /// <summary>Advances the clock until the waiter has sent a call and received its reply, and returns the elapsed time.</summary>
    private async Task<TimeSpan> UntilNextCallAsync()
    {
        var startedAt = _time.GetTimestamp();
        long callsBefore;
        do
        {
            _time.GetElapsedTime(startedAt).ShouldBeLessThan(TimeSpan.FromSeconds(30));
            callsBefore = _quiet.Network.ScriptCalls;
            _time.Advance(Step);

            // This call uses the waiter's connection, so its reply arrives after the waiter's. If it's the only new call, the waiter sent none.
            await _quiet.Locks.Election("other").GetLeaderAsync();
        }
        while (_quiet.Network.ScriptCalls == callsBefore + 1);

        // The Pub/Sub probe uses another connection. If it's delayed, the waiter just becomes quiet later.
        await Task.Delay(50);
        return _time.GetElapsedTime(startedAt);
    }

    /// <summary>
    /// Advances the clock by the specified time and returns the lease. Two more rounds allow for a message that a busy machine has delayed.
    /// </summary>
    private async Task<ILockLease> AdvanceUntilAcquiredAsync(Task<ILockLease> waiting, TimeSpan time)
    {
        for (var round = 0; round < 3 && !waiting.IsCompleted; round++)
        {
            _time.Advance(time);
            await waiting.CompletesWithinAsync(TimeSpan.FromSeconds(3));
        }

        return await waiting.WithTestTimeout();
    }
}
