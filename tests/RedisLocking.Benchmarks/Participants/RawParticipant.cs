using RedisLocking.Benchmarks.Baselines;
using RedisLocking.Benchmarks.Harness;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Participants;

/// <summary>Measures the raw commands of <see cref="RawLock"/>. A waiter polls every 10 ms.</summary>
internal sealed class RawParticipant(RawLock raw, string keyPrefix) : IWaitingParticipant
{
    public const string Title = "raw commands";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    public string Name => Title;

    public Func<TurnClock, Task<long>> CreateWorker(string[] names, bool areFree)
    {
        var keys = Array.ConvertAll(names, GetKey);
        return clock => RunTurnAsync(keys, areFree, clock);
    }

    public async ValueTask<IAsyncDisposable> AcquireAsync(string name, CancellationToken cancellationToken)
    {
        var key = GetKey(name);
        var id = raw.NextId();
        while (!await raw.TryAcquireAsync(key, id))
            await Task.Delay(PollInterval, cancellationToken);
        return new RawLease(raw, key, id);
    }

    private RedisKey GetKey(string name) => $"{keyPrefix}:raw:{{{name}}}";

    private async Task<long> RunTurnAsync(RedisKey[] keys, bool areFree, TurnClock clock)
    {
        var tries = 0L;
        for (; clock.IsRunning; tries++)
        {
            var key = keys[tries % keys.Length];
            var id = raw.NextId();
            var isAcquired = await raw.TryAcquireAsync(key, id);
            Expectation.Check(isAcquired, areFree, Title);
            if (isAcquired)
                await raw.ReleaseAsync(key, id);
        }

        return tries;
    }

    private sealed class RawLease(RawLock raw, RedisKey key, RedisValue id) : IAsyncDisposable
    {
        public ValueTask DisposeAsync() => new(raw.ReleaseAsync(key, id));
    }
}
