using System.Buffers.Binary;
using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Simulation.Tests.Store;

/// <summary>
/// Runs the real scripts for one lock on a real or simulated Redis server. All times are multiples of a unit of many minutes, and time is advanced by
/// shortening TTLs, so rounding hides the time that the test itself takes.
/// </summary>
internal sealed class ScriptedLock(Func<string, string[], string[], Task<RedisResult>> evaluate, LockScripts scripts, string prefix)
{
    /// <summary>The unit of time, in milliseconds.</summary>
    public const long Unit = 1_000_000;

    private const long HandoffWindow = 2 * Unit;
    private const long QueueTtl = 9 * Unit;
    private const int TokenCount = 2;
    private const int ProviderStartTime = 0;

    // The join modes of the poll script.
    private const int DoNotJoin = 0;
    private const int JoinAtTail = 1;
    private const int JoinAtHead = 2;

    private readonly string _lock = prefix + ":{order}";
    private readonly string _queue = prefix + ":{order}" + LockKeys.QueueSuffix;
    private readonly string _counter = prefix + ":token";

    public string Channels { get; } = prefix + ":wake:";

    /// <summary>Sets the counter far ahead of the clock, so that tokens are consecutive.</summary>
    public Task InitializeAsync() => RunCommandAsync("SET", _counter, 8_000_000_000_000_000);

    /// <summary>Makes a call and returns its reply with rounded times. The header of each script documents its keys and arguments.</summary>
    /// <param name="call">The operation.</param>
    /// <param name="id">The lease ID.</param>
    /// <param name="ttl">The TTL, the remaining MinHold, or the time by which to advance, in milliseconds.</param>
    /// <param name="useVariant">
    /// Whether to use the less common form of the operation: acquire without waiting, join at the head, request a probe with the keep-alive, release
    /// with no MinHold remaining, or evict the queue instead of the lock.
    /// </param>
    public async Task<object?> CallAsync(string call, string id, long ttl, bool useVariant) => call switch
    {
        "acquire" => await AcquireAsync(id, ttl, isWillingToWait: !useVariant),
        "join" => await PollAsync(id, ttl, useVariant ? JoinAtHead : JoinAtTail),
        "poll" => await PollAsync(id, ttl, DoNotJoin),
        "keep alive" => await KeepAliveAsync(id, requestsProbe: useVariant),
        "renew" => await RunBatchScriptAsync(scripts.Renew, [_lock], ttl, id),
        "extend" => ExtendReply.From(await RunLockScriptAsync(scripts.Extend, id, ttl, TokenCount)),
        "release" => await RunBatchScriptAsync(scripts.Release, [_counter, _lock, _queue], HandoffWindow, Channels, id),
        "leave" => (long)await RunLockScriptAsync(scripts.Leave, id, HandoffWindow, Channels),
        "release with MinHold" => (long)await RunLockScriptAsync(
            scripts.ReleaseWithMinHold, id, HandoffWindow, Channels, LeaseIdText.ToReleasedId(id), useVariant ? 0 : ttl, 0),
        "evict" => (long)await RunCommandAsync("DEL", useVariant ? _queue : _lock),
        "advance time" => await AdvanceTimeAsync(ttl),
        _ => throw new ArgumentOutOfRangeException(nameof(call)),
    };

    /// <summary>Returns the holders and the remaining time of their leases, in units.</summary>
    public async Task<List<(string Id, long Left)>> GetHoldersAsync()
    {
        if (await GetMutexValueAsync() is { } holder)
            return [(holder.TrimEnd(KeyEntry.WaiterMarker), ToUnits((long)await RunCommandAsync("PTTL", _lock)))];
        var time = (long[])(await RunCommandAsync("TIME"))!;
        var now = (time[0] * 1000) + (time[1] / 1000);
        var members = await GetMembersAsync();
        return [.. members.Where(member => member.ExpiresAt > now).Select(member => (member.Id, ToUnits(member.ExpiresAt - now))).Order()];
    }

    /// <summary>Returns the queue entries, each followed by its score.</summary>
    public async Task<string[]> GetQueueEntriesAsync() => (string[])(await RunCommandAsync("ZRANGE", _queue, 0, -1, "WITHSCORES"))!;

    public async Task<long> GetLastTokenAsync() => (long)await RunCommandAsync("GET", _counter);

    private static long ToUnits(long milliseconds) => (long)Math.Ceiling(milliseconds / (double)Unit);

    private static AcquireReply RoundTimes(AcquireReply reply) =>
        reply.Status == AcquireStatus.Granted ? reply : reply with { TokenOrTtl = ToUnits(reply.TokenOrTtl) };

    private static KeepAliveReply? RoundTimes(KeepAliveReply? reply) =>
        reply is { } queued ? queued with { HolderTtl = TimeSpan.FromMilliseconds(ToUnits((long)queued.HolderTtl.TotalMilliseconds)) } : null;

    private static string[] ToWords(object[] values) => Array.ConvertAll(values, value => FormattableString.Invariant($"{value}"));

    private async Task<AcquireReply> AcquireAsync(string id, long ttl, bool isWillingToWait)
    {
        // The mutex script never joins the queue, so it has fewer keys and arguments.
        var isMutex = scripts.AcquireArgumentCount == 2;
        var idArgument = isWillingToWait ? id + "?" : id;
        var reply = isMutex
            ? await RunBatchScriptAsync(scripts.Acquire, [_counter, _lock], ttl, TokenCount, id)
            : await RunBatchScriptAsync(scripts.Acquire, [_counter, _lock, _queue], ttl, 1, HandoffWindow, Channels, ProviderStartTime, QueueTtl, idArgument);
        return RoundTimes(AcquireReply.From(reply));
    }

    private async Task<AcquireReply> PollAsync(string id, long ttl, int joinMode)
    {
        var reply = await RunLockScriptAsync(scripts.Poll, id, ttl, TokenCount, joinMode, HandoffWindow, Channels, QueueTtl, ProviderStartTime);
        return RoundTimes(AcquireReply.From(reply));
    }

    private async Task<KeepAliveReply?> KeepAliveAsync(string id, bool requestsProbe)
    {
        var idArgument = requestsProbe ? id + "!" : id;
        var reply = await RunBatchScriptAsync(scripts.KeepAlive, [_counter, _lock, _queue], Channels, QueueTtl, idArgument);
        return RoundTimes(KeepAliveReply.From(reply));
    }

    private async Task<object?> AdvanceTimeAsync(long milliseconds)
    {
        foreach (var (id, expiresAt) in await GetMembersAsync())
            await RunCommandAsync("ZADD", _lock, expiresAt - milliseconds, id);
        foreach (var key in (string[])[_lock, _queue])
        {
            var ttl = (long)await RunCommandAsync("PTTL", key);
            await RunCommandAsync("PEXPIRE", key, ttl - milliseconds);
        }

        return null;
    }

    private async Task<string?> GetMutexValueAsync() => (string?)(await RunCommandAsync("MGET", _lock))[0];

    private async Task<List<(string Id, long ExpiresAt)>> GetMembersAsync()
    {
        var mutexHolder = await GetMutexValueAsync();
        if (mutexHolder is not null)
            return [];

        var members = (string[])(await RunCommandAsync("ZRANGE", _lock, 0, -1, "WITHSCORES"))!;
        return [.. members.Chunk(2).Where(member => member[1] != "inf").Select(member => (member[0], long.Parse(member[1])))];
    }

    private Task<RedisResult> RunCommandAsync(params object[] words) => evaluate("return redis.call(unpack(ARGV))", [], ToWords(words));

    private Task<RedisResult> RunLockScriptAsync(ServerScript script, params object[] arguments) =>
        evaluate(script.Text, [_lock, _queue, _counter], ToWords(arguments));

    private async Task<long> RunBatchScriptAsync(ServerScript script, string[] keys, params object[] arguments) =>
        BinaryPrimitives.ReadInt64BigEndian((byte[])(await evaluate(script.Text, keys, ToWords(arguments)))!);
}
