using System.Buffers.Binary;
using RedisLocking.Contention;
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

    private readonly string _lock = prefix + ":{order}";
    private readonly string _queue = prefix + ":{order}" + LockKeys.QueueSuffix;
    private readonly string _counter = prefix + ":token";

    public string Channels { get; } = prefix + ":wake:";

    /// <summary>Sets the counter far ahead of the clock, so that tokens are consecutive.</summary>
    public Task BeginAsync() => CommandAsync("SET", _counter, 8_000_000_000_000_000);

    /// <summary>Makes a call and returns its reply with rounded times.</summary>
    public async Task<object?> CallAsync(string call, string id, long ttl, bool useVariant) => call switch
    {
        "acquire" when scripts.AcquireArgumentCount == 2 => Rounded(AcquireReply.From(await BatchAsync(scripts.Acquire, [_counter, _lock], ttl, 2, id))),
        "acquire" => Rounded(AcquireReply.From(
            await BatchAsync(scripts.Acquire, [_counter, _lock, _queue], ttl, 1, HandoffWindow, Channels, 0, QueueTtl, useVariant ? id : id + "?"))),
        "join" or "ask" => Rounded(AcquireReply.From(
            await OnLockAsync(scripts.Poll, id, ttl, 2, GetJoinMode(call, useVariant), HandoffWindow, Channels, QueueTtl, 0))),
        "stay" => Rounded(KeepAliveReply.From(
            await BatchAsync(scripts.KeepAlive, [_counter, _lock, _queue], Channels, QueueTtl, useVariant ? id + "!" : id))),
        "renew" => await BatchAsync(scripts.Renew, [_lock], ttl, id),
        "extend" => ExtendReply.From(await OnLockAsync(scripts.Extend, id, ttl, 2)),
        "release" => await BatchAsync(scripts.Release, [_counter, _lock, _queue], HandoffWindow, Channels, id),
        "leave" => (long)await OnLockAsync(scripts.Leave, id, HandoffWindow, Channels),
        "leave at" => (long)await OnLockAsync(scripts.ReleaseWithMinHold, id, HandoffWindow, Channels, LeaseIdText.Released(id), useVariant ? 0 : ttl, 0),
        "evict" => (long)await CommandAsync("DEL", useVariant ? _queue : _lock),
        _ => await PassAsync(ttl),
    };

    /// <summary>Returns the holders and the remaining time of their leases, in units.</summary>
    public async Task<List<(string Id, long Left)>> HoldersAsync()
    {
        if (await TextAsync() is { } holder)
            return [(holder.TrimEnd('+'), Units((long)await CommandAsync("PTTL", _lock)))];
        var time = (long[])(await CommandAsync("TIME"))!;
        var now = (time[0] * 1000) + (time[1] / 1000);
        var members = await MembersAsync();
        return [.. members.Where(member => member.Ends > now).Select(member => (member.Id, Units(member.Ends - now))).Order()];
    }

    /// <summary>Returns the queue entries, each followed by its score.</summary>
    public async Task<string[]> QueueEntriesAsync() => (string[])(await CommandAsync("ZRANGE", _queue, 0, -1, "WITHSCORES"))!;

    public async Task<long> LastTokenAsync() => (long)await CommandAsync("GET", _counter);

    private static int GetJoinMode(string call, bool useVariant)
    {
        if (call == "ask")
            return 0;
        return useVariant ? 2 : 1;
    }

    private static long Units(long milliseconds) => (long)Math.Ceiling(milliseconds / (double)Unit);

    private static AcquireReply Rounded(AcquireReply reply) => reply.Status == AcquireStatus.Granted ? reply : reply with { Number = Units(reply.Number) };

    private static KeepAliveReply? Rounded(KeepAliveReply? reply) =>
        reply is { } stays ? stays with { HolderTtl = TimeSpan.FromMilliseconds(Units((long)stays.HolderTtl.TotalMilliseconds)) } : null;

    private static string[] Words(object[] values) => Array.ConvertAll(values, value => $"{value}");

    private async Task<object?> PassAsync(long milliseconds)
    {
        foreach (var (id, ends) in await MembersAsync())
            await CommandAsync("ZADD", _lock, ends - milliseconds, id);
        foreach (var key in (string[])[_lock, _queue])
        {
            var ttl = (long)await CommandAsync("PTTL", key);
            await CommandAsync("PEXPIRE", key, ttl - milliseconds);
        }

        return null;
    }

    private async Task<string?> TextAsync() => (string?)(await CommandAsync("MGET", _lock))[0];

    private async Task<List<(string Id, long Ends)>> MembersAsync()
    {
        var mutexHolder = await TextAsync();
        if (mutexHolder is not null)
            return [];

        var members = (string[])(await CommandAsync("ZRANGE", _lock, 0, -1, "WITHSCORES"))!;
        return [.. members.Chunk(2).Where(member => member[1] != "inf").Select(member => (member[0], long.Parse(member[1])))];
    }

    private Task<RedisResult> CommandAsync(params object[] words) => evaluate("return redis.call(unpack(ARGV))", [], Words(words));

    private Task<RedisResult> OnLockAsync(RedisScript script, params object[] arguments) => evaluate(script.Text, [_lock, _queue, _counter], Words(arguments));

    private async Task<long> BatchAsync(RedisScript script, string[] keys, params object[] arguments) =>
        BinaryPrimitives.ReadInt64BigEndian((byte[])(await evaluate(script.Text, keys, Words(arguments)))!);
}
