using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Acquisition;
using RedisLocking.Connections;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Mutexes;
using RedisLocking.Scripting;
using RedisLocking.TestSupport;
using RedisLocking.Timing;

namespace RedisLocking.Tests.Waiting;

/// <summary>Tests <c>ask.lua</c>, <c>leave.lua</c>, and the handoff directly, using the IDs of simulated processes.</summary>
[Tier.Redis]
public sealed class PollScriptTests : IAsyncLifetime
{
    private const string HolderId = "v1/other/1/zzz/1";
    private static readonly TimeSpan Ttl = TimeSpan.FromMinutes(10);

    private readonly string _prefix = Providers.NewPrefix();
    private readonly RedisServerFixture _redis;
    private readonly RedisConnection _connection;
    private readonly LockMetrics _metrics = new(factory: null);
    private readonly LeaseHost _host;
    private readonly LockStore _store;
    private readonly LockKeys _keys;
    private readonly MonotonicClock _clock = new(TimeProvider.System);

    public PollScriptTests(RedisServerFixture redis)
    {
        _redis = redis;
        _connection = RedisConnection.Create(redis.Server.ConnectionString, _clock, NullLogger.Instance);
        _host = new LeaseHost(_clock, _metrics, NullLogger.Instance) { HandoffWindowOverride = HandoffWindows.OverrideForCurrentTier };
        var keySpace = new KeySpace(_prefix);
        _store = new LockStore(MutexScripts.Default, new ScriptRunner(_connection, keySpace, _clock), _host, TestTimeouts.ServerCall);
        _keys = keySpace.ForLock("order:42");
    }

    private RedisServer Server => _redis.Server;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _connection.DisposeAsync();
        _host.Dispose();
        _metrics.Dispose();
    }

    [Fact]
    public async Task Poll_acquires_a_free_lock_with_its_TTL_and_tokens()
    {
        // A new counter starts ahead of the clock, and would reserve only one token for each microsecond that the script runs.
        await Server.CliAsync("SET", $"{_prefix}:token", "1");

        var reply = await PollAsync(CreateId("aaa", 1), joins: true, tokens: 5);

        reply.Status.ShouldBe(AcquireStatus.Granted);
        (await Server.CliAsync("GET", _keys.Lock)).Text.ShouldBe(CreateId("aaa", 1));
        (await Server.CliAsync("PTTL", _keys.Lock)).Number.ShouldBeInRange(300_000, 600_000);

        // The reply has the first of the five reserved tokens, and the counter has the last.
        (await Server.CliAsync("GET", $"{_prefix}:token")).Number.ShouldBe(reply.TokenOrTtl + 4);
        (await Server.CliAsync("EXISTS", _keys.Queue)).Number.ShouldBe(0);
    }

    [Fact]
    public async Task Poll_for_a_held_lock_joins_the_queue_and_marks_the_holder()
    {
        await HoldAsync();

        var first = await PollAsync(CreateId("aaa", 1), joins: true);
        var second = await PollAsync(CreateId("bbb", 1), joins: true);

        first.ShouldSatisfyAllConditions(
            () => first.Status.ShouldBe(AcquireStatus.QueuedNotSubscribed),
            () => first.TokenOrTtl.ShouldBeInRange(300_000, 600_000),
            () => first.WaitersAhead.ShouldBe(0));
        second.WaitersAhead.ShouldBe(1);

        // A trailing "+" marks a lock that has waiters.
        (await Server.CliAsync("GET", _keys.Lock)).Text.ShouldBe(HolderId + "+");
        (await Server.CliAsync("PTTL", _keys.Lock)).Number.ShouldBeGreaterThan(300_000);
    }

    [Fact]
    public async Task Repeated_poll_keeps_the_queue_position_and_adds_no_entry()
    {
        await HoldAsync();
        await PollAsync(CreateId("aaa", 1), joins: true);
        await PollAsync(CreateId("bbb", 1), joins: true);

        for (var poll = 0; poll < 5; poll++)
            (await PollAsync(CreateId("aaa", 1), joins: false)).WaitersAhead.ShouldBe(0);

        (await Server.GetQueueEntriesAsync(_keys.Lock)).ShouldBe([CreateId("aaa", 1), CreateId("bbb", 1)]);
    }

    [Fact]
    public async Task Poll_reports_a_missing_queue_entry_and_does_not_add_one()
    {
        await HoldAsync();
        await PollAsync(CreateId("aaa", 1), joins: true);
        await Server.CliAsync("ZREM", _keys.Queue, CreateId("aaa", 1));

        (await PollAsync(CreateId("aaa", 1), joins: false)).Status.ShouldBe(AcquireStatus.NotInQueue);

        (await Server.CliAsync("EXISTS", _keys.Queue)).Number.ShouldBe(0);
    }

    [Fact]
    public async Task Poll_without_a_queue_entry_does_not_acquire_a_free_lock()
    {
        (await PollAsync(CreateId("aaa", 1), joins: false)).Status.ShouldBe(AcquireStatus.NotInQueue);

        (await Server.GetKeysAsync(_prefix)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Poll_after_a_handoff_extends_the_lock_to_the_full_TTL_with_a_greater_token()
    {
        await HoldAsync();
        await PollAsync(CreateId("aaa", 1), joins: true);
        await ReleaseAsync();
        var handoffToken = (await Server.CliAsync("GET", $"{_prefix}:token")).Number;
        (await Server.CliAsync("PTTL", _keys.Lock)).Number.ShouldBeInRange(1, HandoffWindows.ExtendedMilliseconds);

        var reply = await PollAsync(CreateId("aaa", 1), joins: false);

        reply.Status.ShouldBe(AcquireStatus.Granted);
        reply.TokenOrTtl.ShouldBeGreaterThan(handoffToken);
        (await Server.CliAsync("PTTL", _keys.Lock)).Number.ShouldBeGreaterThan(300_000);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Poll_for_a_free_lock_promotes_the_head_of_the_queue_rather_than_the_caller(bool joins)
    {
        await HoldAsync();
        await PollAsync(CreateId("aaa", 1), joins: true);
        if (!joins)
            await PollAsync(CreateId("bbb", 1), joins: true);
        await Server.CliAsync("DEL", _keys.Lock);

        var reply = await PollAsync(CreateId("bbb", 1), joins);

        reply.ShouldSatisfyAllConditions(
            () => reply.Status.ShouldBe(AcquireStatus.QueuedNotSubscribed),
            () => reply.TokenOrTtl.ShouldBeInRange(1, HandoffWindows.ExtendedMilliseconds),
            () => reply.WaitersAhead.ShouldBe(0));
        (await Server.CliAsync("GET", _keys.Lock)).Text.ShouldBe(CreateId("aaa", 1) + "+");
    }

    [Fact]
    public async Task Poll_by_the_head_of_the_queue_acquires_a_free_lock_for_the_TTL()
    {
        await HoldAsync();
        await PollAsync(CreateId("aaa", 1), joins: true);
        await PollAsync(CreateId("bbb", 1), joins: true);
        await Server.CliAsync("DEL", _keys.Lock);

        (await PollAsync(CreateId("aaa", 1), joins: false)).Status.ShouldBe(AcquireStatus.Granted);

        (await Server.CliAsync("GET", _keys.Lock)).Text.ShouldBe(CreateId("aaa", 1) + "+");
        (await Server.CliAsync("PTTL", _keys.Lock)).Number.ShouldBeGreaterThan(300_000);
    }

    [Fact]
    public async Task Poll_removes_at_most_64_dead_waiters_per_call()
    {
        await HoldAsync();

        // A score that ends in .5 marks a waiter that was subscribed. These waiters have no subscription now, so they're considered dead.
        for (var dead = 1; dead <= 70; dead++)
            await Server.CliAsync("ZADD", _keys.Queue, $"{dead}.5", CreateId("dead", dead));
        await PollAsync(CreateId("aaa", 1), joins: true);
        await Server.CliAsync("DEL", _keys.Lock);

        // The first poll removes 64 of the 70 dead waiters. The second removes the rest and acquires the lock.
        (await PollAsync(CreateId("aaa", 1), joins: false)).WaitersAhead.ShouldBe(6);
        (await Server.CliAsync("EXISTS", _keys.Lock)).Number.ShouldBe(0);
        (await PollAsync(CreateId("aaa", 1), joins: false)).Status.ShouldBe(AcquireStatus.Granted);

        (await Server.GetQueueEntriesAsync(_keys.Lock)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Subscribed_waiter_receives_a_handoff_message()
    {
        await HoldAsync();
        await using var subscriber = await Server.ConnectAsync();
        await subscriber.SendAsync("SUBSCRIBE", $"{_prefix}:wake:aaa");

        (await PollAsync(CreateId("aaa", 1), joins: true)).Status.ShouldBe(AcquireStatus.Queued);
        await ReleaseAsync();

        var message = (await subscriber.ReadAsync()).Texts;
        var token = (await Server.CliAsync("GET", $"{_prefix}:token")).Text;
        message.ShouldBe(["message", $"{_prefix}:wake:aaa", $"v1 {token} {HandoffWindows.ExtendedMilliseconds} {CreateId("aaa", 1)} {_keys.Lock}"]);
    }

    [Fact]
    public async Task Every_poll_resets_the_queue_TTL_to_30_seconds()
    {
        await HoldAsync();
        foreach (var joins in new[] { true, false })
        {
            await PollAsync(CreateId("aaa", 1), joins);
            (await Server.CliAsync("PTTL", _keys.Queue)).Number.ShouldBeInRange(20_000, 30_000);

            // Shorten the TTL, so that the next poll must reset it.
            await Server.CliAsync("PEXPIRE", _keys.Queue, "15000");
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Poll_fails_and_changes_nothing_when_the_queue_key_has_the_wrong_type(bool held)
    {
        if (held)
            await HoldAsync();
        await Server.CliAsync("SET", _keys.Queue, "foreign text");

        (await Should.ThrowAsync<StoreFailure>(() => PollAsync(CreateId("aaa", 1), joins: true))).Message.ShouldContain("WRONGTYPE");

        (await Server.CliAsync("GET", _keys.Queue)).Text.ShouldBe("foreign text");
        (await Server.CliAsync("GET", _keys.Lock)).Text.ShouldBe(held ? HolderId : null);
        (await Server.CliAsync("EXISTS", $"{_prefix}:token")).Number.ShouldBe(0);
    }

    [Fact]
    public async Task Poll_fails_and_changes_nothing_when_the_holder_has_an_unknown_version()
    {
        await Server.CliAsync("SET", _keys.Lock, "v2/other/1/zzz/1");

        (await Should.ThrowAsync<StoreFailure>(() => PollAsync(CreateId("aaa", 1), joins: true))).Message.ShouldContain("version 1");

        (await Server.CliAsync("GET", _keys.Lock)).Text.ShouldBe("v2/other/1/zzz/1");
        (await Server.GetKeysAsync(_prefix)).ShouldBe([_keys.Lock]);
    }

    [Fact]
    [NotOnGarnet]
    public async Task Leave_by_a_holder_hands_off_the_lock_and_is_idempotent()
    {
        await HoldAsync();
        await PollAsync(CreateId("aaa", 1), joins: true);
        await PollAsync(CreateId("bbb", 1), joins: true);
        await ReleaseAsync();

        (await _store.LeaveAsync(_keys, CreateId("aaa", 1))).ShouldBeTrue();
        (await Server.CliAsync("GET", _keys.Lock)).Text.ShouldBe(CreateId("bbb", 1));
        (await _store.LeaveAsync(_keys, CreateId("aaa", 1))).ShouldBeFalse();
        (await Server.CliAsync("GET", _keys.Lock)).Text.ShouldBe(CreateId("bbb", 1));
        (await _store.LeaveAsync(_keys, CreateId("bbb", 1))).ShouldBeTrue();

        (await Server.GetKeysAsync(_prefix)).ShouldBe([$"{_prefix}:token"]);
    }

    [Fact]
    public async Task Leave_by_a_waiter_does_not_affect_other_waiters()
    {
        await HoldAsync();
        await PollAsync(CreateId("aaa", 1), joins: true);
        await PollAsync(CreateId("bbb", 1), joins: true);

        (await _store.LeaveAsync(_keys, CreateId("aaa", 1))).ShouldBeFalse();

        (await Server.GetQueueEntriesAsync(_keys.Lock)).ShouldBe([CreateId("bbb", 1)]);
    }

    [Fact]
    public async Task Handoff_with_an_invalid_counter_keeps_the_waiter_in_the_queue()
    {
        await HoldAsync();
        await PollAsync(CreateId("aaa", 1), joins: true);
        await Server.CliAsync("SET", $"{_prefix}:token", "foreign text");

        await ReleaseAsync();

        (await Server.CliAsync("EXISTS", _keys.Lock)).Number.ShouldBe(0);
        (await Server.GetQueueEntriesAsync(_keys.Lock)).ShouldBe([CreateId("aaa", 1)]);
        await Server.CliAsync("DEL", $"{_prefix}:token");
        (await PollAsync(CreateId("aaa", 1), joins: false)).Status.ShouldBe(AcquireStatus.Granted);
    }

    [Fact]
    public async Task Detach_alerts_only_the_waiters_that_support_alerts()
    {
        await HoldAsync();
        await using var subscriber = await Server.ConnectAsync();

        // A process supports alerts if its ID starts with "o".
        foreach (var process in (string[])["aaa", "obb"])
        {
            await subscriber.SendAsync("SUBSCRIBE", $"{_prefix}:wake:{process}");
            await PollAsync(CreateId(process, 1), joins: true);
        }

        await _store.DetachAsync(_keys, HolderId, "v1/~detached/0/abc/", idSuffix: "", Ttl, _clock.Now + Ttl);

        // Messages arrive before the reply to PING, so a single message followed by the pong shows that no other alert was sent.
        (await subscriber.SendAsync("PING")).Texts.ShouldBe(["message", $"{_prefix}:wake:obb", $"alert {CreateId("obb", 1)}"]);
        (await subscriber.ReadAsync()).Texts[0].ShouldBe("pong");
    }

    [Fact]
    [NotOnGarnet]
    public async Task Keep_alive_costs_three_commands_per_entry_at_the_head_of_a_queue()
    {
        await using var server = await RedisServer.StartAsync();
        var locks = Enumerable.Range(0, 256).Select(number => $"locks:{{{number}}}").ToArray();
        foreach (var key in locks)
        {
            await server.CliAsync("SET", key, HolderId + "+", "PX", "600000");
            await server.CliAsync("ZADD", $"{key}:queue", "1", CreateId("oaa", 1));
        }

        await server.CliAsync("CONFIG", "RESETSTAT");
        string[] keys = ["locks:token", .. locks, .. locks.Select(key => $"{key}:queue")];
        string[] arguments = ["locks:wake:", "30000", .. locks.Select(_ => CreateId("oaa", 1))];
        await server.CliAsync(["EVAL", MutexScripts.Default.KeepAlive.Text, $"{keys.Length}", .. keys, .. arguments]);

        // The four additional commands are RESETSTAT, EVAL, MGET, and PUBSUB.
        (await server.CliAsync("INFO", "stats")).Text.ShouldNotBeNull().ShouldContain($"total_commands_processed:{(3 * 256) + 4}\r");
        (await server.CliAsync("PTTL", "locks:{255}:queue")).Number.ShouldBeInRange(1, 30_000);
    }

    private static string CreateId(string process, int sequence) => $"v1/host/1/{process}/{sequence}";

    private async Task<AcquireReply> PollAsync(string id, bool joins, int tokens = 1)
    {
        var result = await _store.PollAsync(new PollRequest(_keys, id, Ttl, tokens, joins, _clock.Now + TestTimeouts.ServerCall));
        return result.GetReply();
    }

    private Task<RedisReply> HoldAsync() => Server.CliAsync("SET", _keys.Lock, HolderId, "PX", "600000");

    private async Task ReleaseAsync() => (await _store.LeaveAsync(_keys, HolderId)).ShouldBeTrue();
}
