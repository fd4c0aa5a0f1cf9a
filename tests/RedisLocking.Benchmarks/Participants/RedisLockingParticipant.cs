using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Workers;

namespace RedisLocking.Benchmarks.Participants;

/// <summary>Measures this library. Each operation creates the lock from its name, as a request handler does.</summary>
internal sealed class RedisLockingParticipant(ILockProvider locks, LockKind kind = LockKind.Mutex) : IWaitingParticipant
{
    public const string Title = "RedisLocking";
    public const string ShortTurnsTitle = "RedisLocking, not adaptive";
    public const string KeyedTitle = "RedisLocking, keyed";
    public const string DirectTitle = "RedisLocking, direct";

    public string Name { get; init; } = Title;

    public Func<TurnClock, Task<long>> CreateWorker(string[] names, bool areFree) => clock => RunTurnAsync(names, areFree, clock);

    public async ValueTask<IAsyncDisposable> AcquireAsync(string name, CancellationToken cancellationToken) =>
        await GetLock(name).AcquireAsync(Worker.MaxWait, cancellationToken);

    private IDistributedLock GetLock(string name) => kind switch
    {
        LockKind.Mutex => locks.Mutex(name),
        LockKind.Permit => locks.Semaphore(name, ParticipantSet.Permits),
        LockKind.Read => locks.ReadLock(name),
        LockKind.Write => locks.WriteLock(name),
        _ => throw new NotSupportedException($"{Name} has no {kind}."),
    };

    private async Task<long> RunTurnAsync(string[] names, bool areFree, TurnClock clock)
    {
        var tries = 0L;
        for (; clock.IsRunning; tries++)
        {
            var name = names[tries % names.Length];
            await using var lease = await GetLock(name).TryAcquireAsync(TimeSpan.Zero);
            Expectation.Check(lease is not null, areFree, name);
        }

        return tries;
    }
}
