using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Workers;
using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Participants;

/// <summary>
/// Measures RedLock.net as its documentation uses it, with one factory on the application's connection. By default, it makes three attempts
/// with random pauses of up to 400 ms before it reports that a lock is held. With short pauses, it makes one attempt, and a waiter retries
/// after the minimum of 10 ms.
/// </summary>
internal sealed class RedLockParticipant(ConnectionMultiplexer connection, string keyPrefix, bool hasShortPauses) : IWaitingParticipant, IDisposable
{
    public const string Title = "RedLock.net", ShortPausesTitle = "RedLock.net, 10 ms";

    // RedLock.net has no defaults for these two settings, so they come from the examples in its documentation.
    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(30);
    private readonly TimeSpan _retry = TimeSpan.FromMilliseconds(hasShortPauses ? 10 : 1000);

    private readonly RedLockFactory _factory = RedLockFactory.Create(
        new List<RedLockMultiplexer> { new(connection) { RedisKeyFormat = keyPrefix + ":redlock:{0}" } },
        hasShortPauses ? new RedLockRetryConfiguration(retryCount: 1) : null);

    public string Name => hasShortPauses ? ShortPausesTitle : Title;

    public Func<TurnClock, Task<long>> CreateWorker(string[] names, bool areFree) => clock => RunTurnAsync(names, areFree, clock);

    public async ValueTask<IAsyncDisposable> AcquireAsync(string name, CancellationToken cancellationToken)
    {
        var redLock = await _factory.CreateLockAsync(name, Expiry, Worker.MaxWait, _retry, cancellationToken);
        return redLock.IsAcquired ? redLock : throw new TimeoutException($"RedLock.net failed to acquire {name}: {redLock.Status}.");
    }

    public void Dispose() => _factory.Dispose();

    private async Task<long> RunTurnAsync(string[] names, bool areFree, TurnClock clock)
    {
        var tries = 0L;
        for (; clock.IsRunning; tries++)
        {
            await using var redLock = await _factory.CreateLockAsync(names[tries % names.Length], Expiry);
            Expectation.Check(redLock.IsAcquired, areFree, Title);
        }

        return tries;
    }
}
