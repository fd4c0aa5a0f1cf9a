using System.Buffers.Binary;
using RedisLocking.Contention;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Simulation.Tests.Model;

/// <summary>
/// One lock in a real Redis, through the real scripts. All times are whole units of many minutes, and time passes by shortening
/// the TTLs. The time that the test itself takes therefore vanishes in the rounding.
/// </summary>
internal sealed class RealLock(IDatabase database, RespConnection subscriber, LockScripts scripts, string prefix)
{
    /// <summary>In milliseconds.</summary>
    public const long Unit = 1_000_000;

    public const long Claim = 2 * Unit;
    public const long QueueTtl = 9 * Unit;

    /// <summary>Far ahead of the server's clock, so that each token is the last one plus one.</summary>
    public const long FirstToken = 8_000_000_000_000_000;

    private readonly RedisKey _lock = prefix + ":{order}";
    private readonly RedisKey _queue = prefix + ":{order}" + LockKeys.QueueSuffix;
    private readonly RedisKey _counter = prefix + ":token";
    private readonly string _channels = prefix + ":wake:";

    public static long Units(long milliseconds) => (long)Math.Ceiling(milliseconds / (double)Unit);

    public Task BeginAsync() => database.StringSetAsync(_counter, FirstToken);

    public Task ListenAsync(string process, bool listens) => subscriber.SendAsync(listens ? "SUBSCRIBE" : "UNSUBSCRIBE", _channels + process);

    public Task<long> AcquireAsync(string id, long ttl, int tokens, bool joins) => scripts.AcquireArguments == 2
        ? BatchAsync(scripts.Acquire, [_counter, _lock], ttl, tokens, id)
        : BatchAsync(scripts.Acquire, [_counter, _lock, _queue], ttl, tokens, Claim, _channels, 0, QueueTtl, joins ? id + "?" : id);

    public async Task<AskReply> AskAsync(string id, long ttl, int tokens, bool joins, bool inFront) =>
        AskReply.From(await OnLockAsync(scripts.Ask, id, ttl, tokens, !joins ? 0 : inFront ? 2 : 1, Claim, _channels, QueueTtl, 0));

    public Task<long> StayAsync(string id, bool echoes) => BatchAsync(scripts.Stay, [_counter, _lock, _queue], _channels, QueueTtl, echoes ? id + "!" : id);

    public Task<long> RenewAsync(string id, long ttl) => BatchAsync(scripts.Renew, [_lock], ttl, id);

    public async Task<long> ExtendAsync(string id, long ttl, int tokens) => (long)await OnLockAsync(scripts.Extend, id, ttl, tokens);

    public Task<long> ReleaseAsync(string id) => BatchAsync(scripts.Release, [_counter, _lock, _queue], Claim, _channels, id);

    public async Task<long> LeaveAsync(string id) => (long)await OnLockAsync(scripts.Leave, id, Claim, _channels);

    public async Task<long> LeaveAtAsync(string id, long left) => (long)await OnLockAsync(scripts.LeaveAt, id, Claim, _channels, LeaseIdText.Released(id), left, 0);

    public Task EvictAsync(bool queue) => database.KeyDeleteAsync(queue ? _queue : _lock);

    public async Task PassAsync(long milliseconds)
    {
        foreach (var member in await MembersAsync())
            await database.SortedSetDecrementAsync(_lock, member.Element, milliseconds);
        foreach (var key in (RedisKey[])[_lock, _queue])
            await database.ExecuteAsync("PEXPIRE", key, (long)await database.ExecuteAsync("PTTL", key) - milliseconds);
    }

    /// <summary>The holders, with the units that their leases have left.</summary>
    public async Task<IEnumerable<(string Id, long Left)>> HoldersAsync()
    {
        if (await database.KeyTypeAsync(_lock) == RedisType.String)
            return [(((string)(await database.StringGetAsync(_lock))!).TrimEnd('+'), Units((long)await database.ExecuteAsync("PTTL", _lock)))];
        var time = (long[])(await database.ExecuteAsync("TIME"))!;
        var now = (time[0] * 1000) + (time[1] / 1000);
        return (await MembersAsync()).Where(member => member.Score > now).Select(member => ((string)member.Element!, Units((long)member.Score - now)));
    }

    public async Task<IEnumerable<string>> WaitersAsync() => (await database.SortedSetRangeByRankAsync(_queue)).Select(id => (string)id!);

    public async Task<long> LastTokenAsync() => (long)await database.StringGetAsync(_counter);

    /// <summary>The messages since the last call. The answer to a ping follows the last of them.</summary>
    public async Task<List<(string Id, long Token)>> MessagesAsync()
    {
        List<(string, long)> messages = [];
        for (var reply = await subscriber.SendAsync("PING"); reply.Texts is ["message", _, var text]; reply = await subscriber.ReadAsync())
            messages.Add(text!.Split(' ') is ["v1", var token, _, var id, _] ? (id, long.Parse(token)) : (text, 0));
        return messages;
    }

    private async Task<SortedSetEntry[]> MembersAsync() => await database.KeyTypeAsync(_lock) == RedisType.SortedSet
        ? await database.SortedSetRangeByScoreWithScoresAsync(_lock, exclude: Exclude.Stop)
        : [];

    private Task<RedisResult> OnLockAsync(RedisScript script, params RedisValue[] arguments) => database.ScriptEvaluateAsync(script.Text, [_lock, _queue, _counter], arguments);

    private async Task<long> BatchAsync(RedisScript script, RedisKey[] keys, params RedisValue[] arguments) =>
        BinaryPrimitives.ReadInt64BigEndian((byte[])(await database.ScriptEvaluateAsync(script.Text, keys, arguments))!);
}
