using Medallion.Threading;
using RedisLocking.Benchmarks.Harness;

namespace RedisLocking.Benchmarks.Participants;

/// <summary>Measures this library through the DistributedLock interfaces, with the same calls as <see cref="DistributedLockParticipant"/>.</summary>
internal sealed class DistributedLockAdapterParticipant(IDistributedLockProvider provider) : IParticipant
{
    public string Name => "adapter for DistributedLock";

    public Func<TurnClock, Task<long>> CreateWorker(string[] names, bool areFree) => clock => RunTurnAsync(names, areFree, clock);

    private async Task<long> RunTurnAsync(string[] names, bool areFree, TurnClock clock)
    {
        var tries = 0L;
        for (; clock.IsRunning; tries++)
        {
            var handle = await provider.CreateLock(names[tries % names.Length]).TryAcquireAsync();
            Expectation.Check(handle is not null, areFree, Name);
            if (handle is not null)
                await handle.DisposeAsync();
        }

        return tries;
    }
}
