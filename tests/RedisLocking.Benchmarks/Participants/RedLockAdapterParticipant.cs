using RedisLocking.Benchmarks.Harness;
using RedLockNet;

namespace RedisLocking.Benchmarks.Participants;

/// <summary>Measures this library through the RedLock.net interfaces, with the same calls as <see cref="RedLockParticipant"/>.</summary>
internal sealed class RedLockAdapterParticipant(IDistributedLockFactory factory) : IParticipant
{
    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(30);

    public string Name => "adapter for RedLock.net";

    public Func<TurnClock, Task<long>> CreateWorker(string[] names, bool areFree) => clock => RunTurnAsync(names, areFree, clock);

    private async Task<long> RunTurnAsync(string[] names, bool areFree, TurnClock clock)
    {
        var tries = 0L;
        for (; clock.IsRunning; tries++)
        {
            await using var redLock = await factory.CreateLockAsync(names[tries % names.Length], Expiry);
            Expectation.Check(redLock.IsAcquired, areFree, Name);
        }

        return tries;
    }
}
