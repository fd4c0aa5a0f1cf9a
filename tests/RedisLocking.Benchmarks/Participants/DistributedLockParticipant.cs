using Medallion.Threading.Redis;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Workers;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Participants;

/// <summary>
/// Measures DistributedLock.Redis as its documentation uses it, by creating a lock from its name on the application's database. By default, the
/// TTL is 30 seconds and a waiter sleeps for a random 10 to 800 ms between attempts.
/// </summary>
internal sealed class DistributedLockParticipant(IDatabase database, string keyPrefix, LockKind kind, bool hasShortPauses) : IWaitingParticipant
{
    public const string Title = "DistributedLock", ShortPausesTitle = "DistributedLock, 1–10 ms";

    private readonly Action<RedisDistributedSynchronizationOptionsBuilder>? _options =
        hasShortPauses ? options => options.BusyWaitSleepTime(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(10)) : null;

    public string Name => hasShortPauses ? ShortPausesTitle : Title;

    public Func<TurnClock, Task<long>> CreateWorker(string[] names, bool areFree)
    {
        var keys = Array.ConvertAll(names, GetKey);
        return clock => RunTurnAsync(keys, areFree, clock);
    }

    public async ValueTask<IAsyncDisposable> AcquireAsync(string name, CancellationToken cancellationToken) => kind switch
    {
        LockKind.Mutex => await CreateMutex(GetKey(name)).AcquireAsync(Worker.MaxWait, cancellationToken),
        LockKind.Permit => await CreateSemaphore(GetKey(name)).AcquireAsync(Worker.MaxWait, cancellationToken),
        LockKind.Read => await CreateReaderWriter(GetKey(name)).AcquireReadLockAsync(Worker.MaxWait, cancellationToken),
        LockKind.Write => await CreateReaderWriter(GetKey(name)).AcquireWriteLockAsync(Worker.MaxWait, cancellationToken),
        _ => throw new NotSupportedException($"{Name} has no {kind}."),
    };

    private string GetKey(string name) => $"{keyPrefix}:distributedlock:{{{name}}}";

    private RedisDistributedLock CreateMutex(string key) => new(key, database, _options);

    private RedisDistributedSemaphore CreateSemaphore(string key) => new(key, ParticipantSet.Permits, database, _options);

    private RedisDistributedReaderWriterLock CreateReaderWriter(string key) => new(key, database, _options);

    private async Task<long> RunTurnAsync(string[] keys, bool areFree, TurnClock clock)
    {
        var tries = 0L;
        for (; clock.IsRunning; tries++)
        {
            var key = keys[tries % keys.Length];
            await using IAsyncDisposable? handle = kind switch
            {
                LockKind.Mutex => await CreateMutex(key).TryAcquireAsync(),
                LockKind.Permit => await CreateSemaphore(key).TryAcquireAsync(),
                LockKind.Read => await CreateReaderWriter(key).TryAcquireReadLockAsync(),
                _ => throw new NotSupportedException($"{Name} is not measured with a free {kind}."),
            };
            Expectation.Check(handle is not null, areFree, Title);
        }

        return tries;
    }
}
