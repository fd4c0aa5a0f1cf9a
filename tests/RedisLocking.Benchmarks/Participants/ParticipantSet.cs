using RedisLocking.Benchmarks.Baselines;
using RedisLocking.Benchmarks.Harness;

namespace RedisLocking.Benchmarks.Participants;

/// <summary>Provides all participants that can wait for a lock, on one shared connection.</summary>
internal sealed class ParticipantSet(RedisClient redis, ILockProvider locks, RawLock raw, string keyPrefix) : IAsyncDisposable
{
    public const int Permits = 5;

    /// <summary>The libraries that support semaphores and reader-writer locks, in table order.</summary>
    public static readonly IReadOnlyList<string> WithPermits =
        [RedisLockingParticipant.Title, DistributedLockParticipant.Title, DistributedLockParticipant.ShortPausesTitle];

    /// <summary>The libraries that support mutexes.</summary>
    public static readonly IReadOnlyList<string> WithMutexes = [.. WithPermits, RedLockParticipant.Title, RedLockParticipant.ShortPausesTitle];

    private readonly RedLockParticipant _redLock = new(redis.Connection, keyPrefix, hasShortPauses: false);
    private readonly RedLockParticipant _redLockWithShortPauses = new(redis.Connection, keyPrefix, hasShortPauses: true);
    private readonly RedisLockProvider _locksWithShortTurns = redis.CreateProvider(keyPrefix, configure: options => options.AdaptToLatency = false);
    private readonly RedisLockProvider _keyedLocks = redis.CreateKeyedProvider(keyPrefix);
    private readonly RedisLockProvider _directLocks = redis.CreateDirectProvider(keyPrefix);

    public static async Task<ParticipantSet> OpenAsync(RedisClient redis, ILockProvider locks, string keyPrefix) =>
        new(redis, locks, await RawLock.LoadAsync(redis), keyPrefix);

    public IWaitingParticipant Get(string title, LockKind kind = LockKind.Mutex) => (title, kind) switch
    {
        (RedisLockingParticipant.Title, _) => new RedisLockingParticipant(locks, kind),
        (RedisLockingParticipant.ShortTurnsTitle, _) => new RedisLockingParticipant(_locksWithShortTurns, kind),
        (RedisLockingParticipant.KeyedTitle, _) => new RedisLockingParticipant(_keyedLocks, kind),
        (RedisLockingParticipant.DirectTitle, _) => new RedisLockingParticipant(_directLocks, kind),
        (DistributedLockParticipant.Title, _) => new DistributedLockParticipant(redis.Database, keyPrefix, kind, hasShortPauses: false),
        (DistributedLockParticipant.ShortPausesTitle, _) => new DistributedLockParticipant(redis.Database, keyPrefix, kind, hasShortPauses: true),
        (RedLockParticipant.Title, LockKind.Mutex) => _redLock,
        (RedLockParticipant.ShortPausesTitle, LockKind.Mutex) => _redLockWithShortPauses,
        (RawParticipant.Title, LockKind.Mutex) => new RawParticipant(raw, keyPrefix),
        _ => throw new NotSupportedException($"No participant '{title}' has the kind {kind}."),
    };

    public async ValueTask DisposeAsync()
    {
        _redLock.Dispose();
        _redLockWithShortPauses.Dispose();
        await _locksWithShortTurns.DisposeAsync();
        await _keyedLocks.DisposeAsync();
        await _directLocks.DisposeAsync();
    }
}
