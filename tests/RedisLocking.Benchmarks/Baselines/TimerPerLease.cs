using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Baselines;

/// <summary>Renews a lock as other libraries do, with a timer and a task per lock and a separate call per renewal.</summary>
internal sealed class TimerPerLease : IAsyncDisposable
{
    private readonly RawLock _raw;
    private readonly RedisKey _key;
    private readonly RedisValue _id;
    private readonly PeriodicTimer _timer;
    private readonly Task _renewing;

    private TimerPerLease(RawLock raw, RedisKey key, RedisValue id, TimeProvider time)
    {
        _raw = raw;
        _key = key;
        _id = id;
        _timer = new PeriodicTimer(RawLock.Ttl / 3, time);
        _renewing = RenewAsync();
    }

    /// <summary>Gets a value indicating whether a renewal found that the lock was lost.</summary>
    public bool IsLost { get; private set; }

    public static async Task<TimerPerLease> AcquireAsync(RawLock raw, RedisKey key, TimeProvider time)
    {
        var id = raw.NextId();
        if (!await raw.TryAcquireAsync(key, id))
            throw new InvalidOperationException($"The benchmark key {key} is already locked.");

        return new TimerPerLease(raw, key, id, time);
    }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _renewing;
        await _raw.ReleaseAsync(_key, _id);
    }

    private async Task RenewAsync()
    {
        while (await _timer.WaitForNextTickAsync())
        {
            if (!await _raw.RenewAsync(_key, _id))
                IsLost = true;
        }
    }
}
