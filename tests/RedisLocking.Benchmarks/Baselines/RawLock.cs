using RedisLocking.Benchmarks.Harness;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Baselines;

/// <summary>
/// Implements a minimal hand-written lock with <c>SET NX PX</c> and a compare-and-delete script. It calls scripts by hash, uses a number as the
/// holder ID, and has no automatic renewal or deadline. Fencing tokens are optional.
/// </summary>
internal sealed class RawLock
{
    public static readonly TimeSpan Ttl = TimeSpan.FromSeconds(30);

    private const string CompareAndDelete = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0";
    private const string CompareAndExpire = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('PEXPIRE', KEYS[1], ARGV[2]) end return 0";

    // The simplest script whose fencing token still increases after the server loses the last token.
    private const string AcquireWithToken = """
        if not redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return 0 end
        local time = redis.call('TIME')
        local token = string.format('%.0f', math.max((redis.call('GET', KEYS[2]) or 0) + 1, time[1] * 1000000 + time[2]))
        redis.call('SET', KEYS[2], token)
        return token
        """;

    private readonly IDatabase _database;
    private readonly byte[] _acquireWithToken;
    private readonly byte[] _release;
    private readonly byte[] _renew;
    // The random high bits keep the holder IDs of different processes apart.
    private readonly long _firstId = Random.Shared.NextInt64(1L << 20) << 40;
    private long _sequence;

    private RawLock(IDatabase database, byte[] acquireWithToken, byte[] release, byte[] renew)
    {
        _database = database;
        _acquireWithToken = acquireWithToken;
        _release = release;
        _renew = renew;
    }

    public static async Task<RawLock> LoadAsync(RedisClient redis)
    {
        var server = redis.Connection.GetServer(redis.Connection.GetEndPoints()[0]);
        var acquireWithToken = await server.ScriptLoadAsync(AcquireWithToken);
        var release = await server.ScriptLoadAsync(CompareAndDelete);
        var renew = await server.ScriptLoadAsync(CompareAndExpire);
        return new RawLock(redis.Database, acquireWithToken, release, renew);
    }

    public RedisValue NextId() => _firstId + Interlocked.Increment(ref _sequence);

    public Task<bool> TryAcquireAsync(RedisKey key, RedisValue id) => _database.StringSetAsync(key, id, Ttl, When.NotExists);

    /// <summary>Acquires the lock and a fencing token in one script. Returns 0 if the lock is held.</summary>
    public async Task<long> TryAcquireWithTokenAsync(RedisKey key, RedisKey lastToken, RedisValue id) =>
        (long)await _database.ScriptEvaluateAsync(_acquireWithToken, [key, lastToken], [id, (long)Ttl.TotalMilliseconds]);

    public async Task<bool> RenewAsync(RedisKey key, RedisValue id) =>
        (long)await _database.ScriptEvaluateAsync(_renew, [key], [id, (long)Ttl.TotalMilliseconds]) == 1;

    public Task ReleaseAsync(RedisKey key, RedisValue id) => _database.ScriptEvaluateAsync(_release, [key], [id]);
}
