using RedisLocking.Mutexes;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>Verifies that a poll that runs or completes after all local waiters have left leaves no queue entry or lock behind.</summary>
[Tier.System]
public sealed class AbandonedPollTests : DedicatedRedisTestBase
{
    private const string Key = "locks:{order:42}";

    private static readonly TimeSpan LongWait = TimeSpan.FromHours(1);

    private readonly ManualTime _time = new();
    private Peer _a = null!;
    private Peer _b = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _a = DisposeAfterTest(await Peer.OpenAsync(Server));
        _b = DisposeAfterTest(await Peer.OpenAsync(Server, time: _time));
    }

    [Fact]
    public async Task Wait_that_expires_during_a_poll_leaves_the_queue_when_the_reply_arrives()
    {
        await using var holder = await _a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = _b.Locks.Mutex("order:42").TryAcquireAsync(TimeSpan.FromMilliseconds(300)).AsTask();
        await _b.UntilJoinedAsync();
        _b.Network.HoldReplies();
        var before = _b.Network.ScriptCalls;

        // The next poll is due after 250 ms. The wait then expires at 300 ms, while the reply is held back.
        _time.Advance(TimeSpan.FromMilliseconds(270));
        await Eventually.BecomesTrueAsync(() => _b.Network.ScriptCalls > before, "the waiter has polled again");
        _time.Advance(TimeSpan.FromMilliseconds(60));
        await Server.CliAsync("PERSIST", $"{Key}:queue"); // The queue's TTL would hide a leaked entry.

        _b.Network.PassReplies();

        (await waiting.WithTestTimeout()).ShouldBeNull();
        await Server.UntilQueuedAsync(Key, entries: 0);
    }

    [Fact]
    public async Task Join_that_is_overtaken_by_its_own_leave_is_removed_again()
    {
        var options = new LeaseOptions { Ttl = TimeSpan.FromMinutes(10), MaxHold = TimeSpan.FromMinutes(10) };
        var lostLease = await _b.Locks.Mutex("order:42", options).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        using var cancellation = new CancellationTokenSource();
        var waiting = _b.Locks.Mutex("order:42", options).AcquireAsync(LongWait, cancellation.Token).AsTask();

        // Load only the leave script, so that the join fails with NOSCRIPT and must be resent.
        await Server.CliAsync("SCRIPT", "FLUSH");
        await Server.CliAsync("SCRIPT", "LOAD", MutexScripts.Default.Leave.Text);
        _b.Network.HoldReplies();
        var before = _b.Network.ScriptCalls;

        // MaxHold elapses, so the holder loses its lease and the local waiter requests the lock from Redis.
        _time.Advance(TimeSpan.FromMinutes(10));
        lostLease.Lost.IsCancellationRequested.ShouldBeTrue();
        await Eventually.BecomesTrueAsync(() => _b.Network.ScriptCalls > before, "the lost lock is requested");
        before = _b.Network.ScriptCalls;
        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => waiting.WithTestTimeout());
        await Eventually.BecomesTrueAsync(() => _b.Network.ScriptCalls > before, "the leave was sent before the join ran");

        var scriptsRun = await Server.CountScriptsRunAsync();
        _b.Network.PassReplies();

        await Server.UntilScriptRunAsync(scriptsRun);
        await Server.UntilQueuedAsync(Key, entries: 0);
        (await Server.CliAsync("PTTL", Key)).Number.ShouldBeGreaterThan(570_000, "the queue entry was removed and did not expire");
        (await Server.CliAsync("GET", Key)).Text!.TrimEnd('+').ShouldBe(lostLease.LeaseId);
    }

    [Fact]
    public async Task Poll_replaces_the_handoff_window_with_the_TTL_even_if_the_TTL_is_shorter()
    {
        const string id = "v1/host/1/random/1";

        // Simulate a handoff whose window is 10 minutes, and then poll with a TTL of one minute.
        await Server.CliAsync("SET", Key, id, "PX", "600000");

        await Server.CliAsync(
            "EVAL", MutexScripts.Default.Poll.Text, "3", Key, $"{Key}:queue", "locks:token", id, "60000", "1", "0", "1000", "locks:wake:", "30000");

        (await Server.CliAsync("PTTL", Key)).Number.ShouldBeInRange(1, 60_000);
    }
}
