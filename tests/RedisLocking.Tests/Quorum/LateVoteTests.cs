using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Connections;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Quorum;
using RedisLocking.Scripting;
using RedisLocking.TestSupport;
using RedisLocking.Timing;

namespace RedisLocking.Tests.Quorum;

/// <summary>Verifies that a quorum removes the votes that arrive late, but never those of a lease that is in use.</summary>
[Tier.System]
public sealed class LateVoteTests
{
    private const string Key = "locks:{job}";
    private const string LeaseId = "v1/here/1/aaa/1";

    private static readonly KeySpace Locks = new("locks");

    [Fact]
    public async Task Each_attempt_after_a_split_vote_uses_a_new_lease_ID()
    {
        await using var five = await FiveServers.StartAsync();

        // Give each server a different holder, so that every vote is split, and record every command in the slow log.
        foreach (var server in five.Servers)
        {
            await server.CliAsync("SET", Key, $"v1/other/1/{server.Port}/1");
            await server.CliAsync("CONFIG", "SET", "slowlog-log-slower-than", "0");
        }

        var locks = five.Open(options => options.OperationDeadline = TimeSpan.FromMinutes(1));
        (await locks.Mutex("job").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();

        var logs = await Task.WhenAll(five.Servers.Select(server => server.CliAsync("SLOWLOG", "GET", "128")));
        var ids = logs
            .SelectMany(log => log.Items)
            .Select(entry => entry.Items[3].Texts.ToArray()) // The fourth field of a slow log entry is the command with its arguments.
            .Where(command => command[0] == "EVALSHA" && command.Contains(Key))
            .Select(command => command[^1]);

        // The provider makes at most ten attempts.
        ids.Distinct().Count().ShouldBe(10);
    }

    [Fact]
    public async Task Failed_token_request_does_not_release_any_vote()
    {
        await using var redis = await RedisServer.StartAsync();
        await redis.CliAsync("SET", Key, LeaseId);
        var clock = new MonotonicClock(TimeProvider.System);
        await using var member = new QuorumMember(redis, clock);
        var server = member.Server;
        await member.ReleaseAsync(Locks.ForLock("another"));
        var call = new AwaitableCall(Locks.ForLock("job"), LeaseId, new BatchedTerms(60_000, TokenCount: 1));
        using var rejoin = new ServerRejoin([server], clock, holdOff: TimeSpan.FromMinutes(1));
        var extension = new QuorumAcquisition(call, [server, server, server], clock, isExtension: true, rejoin);

        // One vote arrives before the extension times out and one after it, so the extension fails without a majority.
        extension.OnReply(new QuorumRequest(call, server, extension, QuorumRequestKind.Grant, LeaseId), reply: 1);
        extension.TimeOut();
        extension.OnReply(new QuorumRequest(call, server, extension, QuorumRequestKind.Grant, LeaseId), reply: 1);

        // Releases are ordered, so all previous releases have run when the reply to this one arrives.
        await member.ReleaseAsync(Locks.ForLock("another"));
        (await redis.CliAsync("GET", Key)).Text.ShouldBe(LeaseId);
    }

    [Fact]
    public async Task Vote_that_its_release_has_overtaken_is_released_again()
    {
        // Only a server of an initialized quorum votes without a hold-off.
        await using var five = await FiveServers.StartAsync();
        var redis = five.Servers[0];
        var time = new ManualTime(DateTimeOffset.UtcNow);
        var keys = Locks.ForLock("job");
        await using var member = new QuorumMember(redis, new MonotonicClock(time));
        await ReleaseAsync();

        // The other servers grant the lock, and its holder releases it, while the thread that sends this vote is paused.
        var vote = new PausedVote(keys, LeaseId, duringPause: () => _ = ReleaseAsync());
        member.Server.Acquires.Send(vote);
        (await vote.Reply.WithTestTimeout()).ShouldBePositive();
        (await redis.CliAsync("GET", Key)).Text.ShouldBe(LeaseId);

        time.Advance(TimeSpan.FromMinutes(1));
        await member.Server.ReleaseRetries.SendDueAsync().WithTestTimeout();

        (await redis.CliAsync("GET", Key)).Text.ShouldBeNull();

        Task<long> ReleaseAsync()
        {
            member.Server.RepeatReleaseIfVoteIsLate(keys, LeaseId);
            return member.ReleaseAsync(keys);
        }
    }

    /// <summary>Owns a <see cref="QuorumServer"/> that belongs to no provider, so that a test decides what it sends.</summary>
    private sealed class QuorumMember : IAsyncDisposable
    {
        private readonly LockMetrics _metrics = new(factory: null);
        private readonly LeaseHost _host;
        private readonly RedisConnection _connection;

        public QuorumMember(RedisServer redis, MonotonicClock clock)
        {
            _host = new LeaseHost(clock, _metrics, NullLogger.Instance);
            _connection = RedisConnection.Create(redis.ConnectionString, clock, NullLogger.Instance);
            Server = new QuorumServer("one", _connection, Locks, _host, TimeSpan.FromMinutes(1));
        }

        public QuorumServer Server { get; }

        public Task<long> ReleaseAsync(LockKeys keys)
        {
            var release = new AwaitableCall(keys, LeaseId);
            Server.Releases.Send(release);
            return release.Reply.WithTestTimeout();
        }

        public async ValueTask DisposeAsync()
        {
            await _connection.DisposeAsync();
            _host.Dispose();
            _metrics.Dispose();
        }
    }

    private sealed class PausedVote(LockKeys keys, string id, Action duringPause) : BatchedCall
    {
        private readonly TaskCompletionSource<long> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<long> Reply => _reply.Task;

        public override LockKeys Keys => keys;

        public override string Id => id;

        public override BatchedTerms Terms => new(600_000, TokenCount: 1);

        public override void OnSending(TimeSpan now) => duringPause();

        public override void OnReply(long reply) => _reply.SetResult(reply);

        public override void OnFailure(StoreFailure failure) => _reply.SetException(failure);
    }
}
