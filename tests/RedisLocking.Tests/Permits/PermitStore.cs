using System.Buffers.Binary;
using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Acquisition;
using RedisLocking.Connections;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Permits;
using RedisLocking.Scripting;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Tests.Permits;

/// <summary>Calls the scripts in <c>Permits/</c> directly, using the lease IDs of simulated processes.</summary>
internal sealed class PermitStore : IAsyncDisposable
{
    private static readonly TimeSpan Deadline = TestTimeouts.ServerCall;

    private readonly RedisConnection _connection;
    private readonly LockMetrics _metrics = new(factory: null);
    private readonly LeaseHost _host;
    private readonly LockStore _store;
    private readonly MonotonicClock _clock = new(TimeProvider.System);

    public PermitStore(RedisServer server, string? prefix = null)
    {
        Server = server;
        Prefix = prefix ?? Providers.NewPrefix();
        _connection = RedisConnection.Create(server.ConnectionString, _clock, NullLogger.Instance);
        _host = new LeaseHost(_clock, _metrics, NullLogger.Instance) { HandoffWindowOverride = HandoffWindows.OverrideForCurrentTier };
        var keySpace = new KeySpace(Prefix);
        _store = new LockStore(PermitScripts.Default, new ScriptRunner(_connection, keySpace, _clock), _host, Deadline);
        Keys = keySpace.ForLock("catalog");
    }

    public RedisServer Server { get; }

    public string Prefix { get; }

    public LockKeys Keys { get; }

    public string CounterKey => $"{Prefix}:token";

    /// <summary>Creates a lease ID for a simulated process.</summary>
    /// <param name="process">The ID of the process.</param>
    /// <param name="lease">A sequence number and a kind: <c>1r</c> is a reader, <c>1w</c> a writer, and <c>1s3</c> one of three permits.</param>
    public static string CreateLeaseId(string process, string lease) => $"v1/machine/1/{process}/{lease}";

    /// <summary>
    /// Tries to acquire the lock without joining the queue. Returns the token, or the negated number of milliseconds for which the lock is still
    /// held.
    /// </summary>
    public Task<long> AcquireAsync(string id, int ttl = 600_000) => SendAsync(_store.Acquires, id, new BatchedTerms(ttl, TokenCount: 1));

    /// <summary>Acquires the lock or joins the queue for all IDs in one call, because separate calls could reach Redis in any order.</summary>
    public async Task<AcquireReply[]> JoinInOneCallAsync(params string[] ids)
    {
        const int TtlMilliseconds = 600_000;
        const int TokenCount = 1;
        const int ProviderStartTime = 0;
        const int QueueTtlMilliseconds = 30_000;

        // A question mark after an ID makes it join the queue if the lock is held.
        var joiningIds = ids.Select(id => (RedisValue)(id + "?"));
        var replies = await _store.RunIdempotentAsync(
            PermitScripts.Default.Acquire,
            _ => [CounterKey, .. ids.Select(_ => (RedisKey)Keys.Lock), .. ids.Select(_ => (RedisKey)Keys.Queue)],
            [TtlMilliseconds, TokenCount, _store.HandoffWindow, _store.WakeChannelPrefix, ProviderStartTime, QueueTtlMilliseconds, .. joiningIds]);

        // The script packs its replies into one string of big-endian 64-bit integers.
        var packedReplies = (byte[])replies!;
        return [.. packedReplies.Chunk(sizeof(long)).Select(reply => AcquireReply.From(BinaryPrimitives.ReadInt64BigEndian(reply)))];
    }

    /// <summary>Releases the lease. Returns 0 if it wasn't held, 1 if it was released, or 2 if the lock was also handed off to a waiter.</summary>
    public Task<long> ReleaseAsync(string id) => SendAsync(_store.Releases, id, terms: default);

    /// <summary>Renews the lease. Returns 1 if it's still held, or 0 otherwise.</summary>
    public Task<long> RenewAsync(string id, int ttl = 600_000) => SendAsync(_store.Renewals, id, new BatchedTerms(ttl, TokenCount: 0));

    public async Task<AcquireReply> PollAsync(string id, bool joins = true)
    {
        var result = await _store.PollAsync(new PollRequest(Keys, id, TimeSpan.FromMinutes(10), TokenCount: 1, joins, _clock.Now + Deadline));
        return result.GetReply();
    }

    public Task<bool> LeaveAsync(string id) => _store.LeaveAsync(Keys, id);

    public Task<ExtendReply> ExtendAsync(string id, params string[] otherIds) =>
        _store.ExtendAsync(Keys, id, TimeSpan.FromMinutes(10), tokens: 1, _clock.Now + Deadline, otherIds);

    /// <summary>Returns the holders in order of expiration.</summary>
    public async Task<string[]> GetHoldersAsync() =>
        [.. await Server.GetHoldersAsync(Keys.Lock)];

    public async Task<string[]> GetWaitersAsync() => [.. await Server.GetQueueEntriesAsync(Keys.Lock)];

    /// <summary>Expires the lease on the server, as if its holder had crashed.</summary>
    public Task ExpireAsync(string id) => Server.ExpireAsync(Keys.Lock, id);

    /// <summary>Subscribes to the wake channel of the specified process.</summary>
    public async Task<RespConnection> SubscribeAsync(string process)
    {
        var subscriber = await Server.ConnectAsync();
        await subscriber.SendAsync("SUBSCRIBE", $"{Prefix}:wake:{process}");
        return subscriber;
    }

    public async ValueTask DisposeAsync()
    {
        await _connection.DisposeAsync();
        _host.Dispose();
        _metrics.Dispose();
    }

    private async Task<long> SendAsync(ICallQueue calls, string id, BatchedTerms terms)
    {
        var call = new SingleCall(Keys, id, terms);
        calls.Send(call);
        return await call.Reply.WithTestTimeout();
    }

    private sealed class SingleCall(LockKeys keys, string id, BatchedTerms terms) : BatchedCall
    {
        private readonly TaskCompletionSource<long> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<long> Reply => _reply.Task;

        public override LockKeys Keys => keys;

        public override string Id => id;

        public override BatchedTerms Terms => terms;

        public override void OnReply(long reply) => _reply.SetResult(reply);

        public override void OnFailure(StoreFailure failure) => _reply.SetException(failure);
    }
}
