using RedisLocking.Benchmarks.Baselines;
using RedisLocking.Benchmarks.Harness;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Participants;

/// <summary>Measures <see cref="RawLock"/> with fencing tokens. The difference from <see cref="RawParticipant"/> is the cost of the token.</summary>
internal sealed class RawTokenParticipant(RawLock raw, string keyPrefix) : IParticipant
{
    private readonly RedisKey _lastToken = $"{keyPrefix}:raw:token";

    public string Name => "raw commands, token";

    public Func<TurnClock, Task<long>> CreateWorker(string[] names, bool areFree)
    {
        var keys = Array.ConvertAll(names, name => (RedisKey)$"{keyPrefix}:raw:{{{name}}}");
        return clock => RunTurnAsync(keys, areFree, clock);
    }

    private async Task<long> RunTurnAsync(RedisKey[] keys, bool areFree, TurnClock clock)
    {
        var tries = 0L;
        for (; clock.IsRunning; tries++)
        {
            var key = keys[tries % keys.Length];
            var id = raw.NextId();
            var isAcquired = await raw.TryAcquireWithTokenAsync(key, _lastToken, id) > 0;
            Expectation.Check(isAcquired, areFree, Name);
            if (isAcquired)
                await raw.ReleaseAsync(key, id);
        }

        return tries;
    }
}
