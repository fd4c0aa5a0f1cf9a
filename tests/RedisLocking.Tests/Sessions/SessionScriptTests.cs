using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Acquisition;
using RedisLocking.Connections;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Mutexes;
using RedisLocking.Scripting;
using RedisLocking.Sessions;
using RedisLocking.TestSupport;
using RedisLocking.Timing;

namespace RedisLocking.Tests.Sessions;

/// <summary>Tests the mutex scripts with lock values that refer to a session. Sessions and processes are simulated with keys and IDs.</summary>
[Tier.Redis]
public sealed class SessionScriptTests : IAsyncLifetime
{
    private const string LocalId = "v1/here/1/aaa/1@0123456789abcdef01234567";
    private const string RemoteId = "v1/there/2/bbb/1@fedcba9876543210fedcba98";

    private static readonly TimeSpan Ttl = TimeSpan.FromHours(1);

    private readonly string _prefix = Providers.NewPrefix();
    private readonly RedisServerFixture _redis;
    private readonly RedisConnection _connection;
    private readonly LockMetrics _metrics = new(factory: null);
    private readonly LeaseHost _host;
    private readonly LockStore _plainStore;
    private readonly LockStore _sessionStore;
    private readonly ScriptRunner _runner;
    private readonly LockKeys _keys;
    private readonly MonotonicClock _clock = new(TimeProvider.System);

    public SessionScriptTests(RedisServerFixture redis)
    {
        _redis = redis;
        _connection = RedisConnection.Create(redis.Server.ConnectionString, _clock, NullLogger.Instance);
        _host = new LeaseHost(_clock, _metrics, NullLogger.Instance) { HandoffWindowOverride = HandoffWindows.OverrideForCurrentTier };
        var keySpace = new KeySpace(_prefix);
        _runner = new ScriptRunner(_connection, keySpace, _clock);
        _plainStore = new LockStore(MutexScripts.Default, _runner, _host, TestTimeouts.ServerCall);
        _sessionStore = new LockStore(SessionScripts.All, _runner, _host, TestTimeouts.ServerCall, session: GetSessionKey(LocalId));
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

    [Theory]
    [InlineData("")]
    [InlineData("+")]
    public async Task Poll_for_the_lock_of_a_live_session_queues_with_the_remaining_session_TTL(string waiterMarker)
    {
        await HoldAsync(RemoteId + waiterMarker);
        await OpenSessionAsync(RemoteId, TimeSpan.FromMinutes(5));

        var reply = await PollAsync(_plainStore, "v1/here/1/ccc/1");

        reply.Status.ShouldBe(AcquireStatus.QueuedNotSubscribed);
        reply.TokenOrTtl.ShouldBeInRange(1, 300_000);
        (await Server.CliAsync("GET", _keys.Lock)).Text.ShouldBe(RemoteId + "+");
    }

    // In a lease ID without a session, a digit followed by "e" identifies an election.
    [Fact]
    public async Task Lock_of_a_session_whose_ID_ends_in_a_digit_and_e_is_a_mutex()
    {
        const string EndsInE = "v1/there/2/bbb/1@fedcba9876543210fedcba9e";
        await HoldAsync(EndsInE);
        await OpenSessionAsync(EndsInE, Ttl);

        (await PollAsync(_plainStore, "v1/here/1/ccc/1")).Status.ShouldBe(AcquireStatus.QueuedNotSubscribed);
    }

    [Fact]
    public async Task Poll_for_a_lock_that_expires_before_its_session_queues_with_the_remaining_lock_TTL()
    {
        await HoldAsync(RemoteId, TimeSpan.FromMinutes(5));
        await OpenSessionAsync(RemoteId, Ttl);

        (await PollAsync(_plainStore, "v1/here/1/ccc/1")).TokenOrTtl.ShouldBeInRange(1, 300_000);
    }

    [Theory]
    [InlineData("")]
    [InlineData("+")]
    public async Task Poll_acquires_the_lock_of_an_expired_session(string waiterMarker)
    {
        await HoldAsync(RemoteId + waiterMarker);

        (await PollAsync(_plainStore, "v1/here/1/ccc/1")).Status.ShouldBe(AcquireStatus.Granted);

        (await Server.CliAsync("GET", _keys.Lock)).Text.ShouldBe("v1/here/1/ccc/1");
        (await Server.CliAsync("PTTL", _keys.Lock)).Number.ShouldBeLessThanOrEqualTo(3_600_000);
    }

    [Fact]
    public async Task Poll_hands_off_the_lock_of_an_expired_session_to_the_head_of_the_queue()
    {
        await HoldAsync(RemoteId + "+");
        await Server.CliAsync("ZADD", _keys.Queue, "1", "v1/other/1/zzz/1");

        (await PollAsync(_plainStore, "v1/here/1/ccc/1")).Status.ShouldBe(AcquireStatus.QueuedNotSubscribed);

        (await Server.CliAsync("GET", _keys.Lock)).Text.ShouldBe("v1/other/1/zzz/1+");
        (await Server.CliAsync("PTTL", _keys.Lock)).Number.ShouldBeInRange(1, HandoffWindows.ExtendedMilliseconds);
    }

    [Fact]
    public async Task Poll_by_an_expired_session_fails_and_changes_nothing()
    {
        (await Should.ThrowAsync<StoreFailure>(() => PollAsync(_sessionStore, LocalId))).IsSessionOver.ShouldBeTrue();

        (await Server.GetKeysAsync(_prefix)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Poll_by_a_live_session_acquires_the_lock()
    {
        await OpenSessionAsync(LocalId, Ttl);

        (await PollAsync(_sessionStore, LocalId)).Status.ShouldBe(AcquireStatus.Granted);

        (await Server.CliAsync("GET", _keys.Lock)).Text.ShouldBe(LocalId);
    }

    [Fact]
    public async Task Poll_by_a_holder_whose_session_expired_fails_and_leaves_the_lock_to_the_next_caller()
    {
        await HoldAsync(LocalId);

        (await Should.ThrowAsync<StoreFailure>(() => PollAsync(_sessionStore, LocalId, joins: false))).IsSessionOver.ShouldBeTrue();
        (await PollAsync(_plainStore, "v1/here/1/ccc/1")).Status.ShouldBe(AcquireStatus.Granted);
    }

    [Fact]
    public async Task Extend_fails_for_the_lock_of_an_expired_session()
    {
        await HoldAsync(LocalId);
        (await ExtendAsync()).ShouldBe(0);

        await OpenSessionAsync(LocalId, Ttl);
        (await ExtendAsync()).ShouldBeGreaterThan(0);
    }

    [Fact]
    public async Task Value_that_only_resembles_a_session_ID_is_treated_as_a_held_lock()
    {
        foreach (var value in new[] { "v1/a/1/r/1@", "v1/a/1/r/1@xyz", "v1/a@0123/1/r/1", "v1/a/1/r/1@0123+x" })
        {
            await HoldAsync(value);
            (await PollAsync(_plainStore, "v1/here/1/ccc/1")).Status.ShouldBe(AcquireStatus.QueuedNotSubscribed);
            await Server.CliAsync("DEL", _keys.Lock, _keys.Queue);
        }
    }

    private string GetSessionKey(string id) => $"{_prefix}:session:{id.Split('@')[1]}";

    private Task<RedisReply> OpenSessionAsync(string id, TimeSpan ttl) =>
        Server.CliAsync("SET", GetSessionKey(id), "v1/here/1/aaa/0", "PX", $"{ttl.TotalMilliseconds:0}");

    private Task<RedisReply> HoldAsync(string value, TimeSpan? ttl = null) =>
        Server.CliAsync("SET", _keys.Lock, value, "PX", $"{(ttl ?? Ttl).TotalMilliseconds:0}");

    private async Task<AcquireReply> PollAsync(LockStore store, string id, bool joins = true)
    {
        var result = await store.PollAsync(new PollRequest(_keys, id, Ttl, TokenCount: 1, joins, _clock.Now + TestTimeouts.ServerCall));
        return result.GetReply();
    }

    private async Task<long> ExtendAsync() => (await _sessionStore.ExtendAsync(_keys, LocalId, Ttl, tokens: 1, _clock.Now + TestTimeouts.ServerCall)).Token;
}
