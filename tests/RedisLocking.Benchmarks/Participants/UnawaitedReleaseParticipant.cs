using Medallion.Threading.Redis;
using RedisLocking.Benchmarks.Harness;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Participants;

/// <summary>
/// Measures DistributedLock without awaiting the release, which is the closest equivalent of <c>ReleaseInBackground</c> in the other libraries.
/// </summary>
internal sealed class UnawaitedReleaseParticipant(IDatabase database, string keyPrefix) : IParticipant
{
    public string Name => $"{DistributedLockParticipant.Title}, not awaited";

    public Func<TurnClock, Task<long>> CreateWorker(string[] names, bool areFree)
    {
        var keys = Array.ConvertAll(names, name => (RedisKey)$"{keyPrefix}:distributedlock:{{{name}}}");
        return clock => RunTurnAsync(keys, areFree, clock);
    }

    private async Task<long> RunTurnAsync(RedisKey[] keys, bool areFree, TurnClock clock)
    {
        var releases = new List<Task>();
        var tries = 0L;
        for (; clock.IsRunning; tries++)
        {
            var handle = await new RedisDistributedLock(keys[tries % keys.Length], database).TryAcquireAsync();
            Expectation.Check(handle is not null, areFree, Name);
            if (handle is not null)
                releases.Add(handle.DisposeAsync().AsTask());
        }

        await Task.WhenAll(releases);
        return tries;
    }
}
