using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Measuring;

/// <summary>
/// Measures the operations that <c>run</c> uses: lease renewals, and handoffs of a lock between two connections. It measures latency instead of throughput,
/// so only one operation runs at a time.
/// </summary>
internal sealed class Bench(ILockBackend firstBackend, ILockBackend secondBackend, TimeProvider clock)
{
    private static readonly TimeSpan Ttl = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(1);
    private const int WarmUpCount = 20;

    private readonly string _name = $"redislock bench {Guid.NewGuid():N}";

    public async Task<Measurement> MeasureAsync(TimeSpan duration, CancellationToken cancellationToken)
    {
        var roundTrips = await MeasureRoundTripsAsync(duration / 2, cancellationToken).ConfigureAwait(false);
        var handoffs = await MeasureHandoffsAsync(duration / 2, cancellationToken).ConfigureAwait(false);
        return Measurement.Create(roundTrips, handoffs);
    }

    private async Task<List<TimeSpan>> MeasureRoundTripsAsync(TimeSpan duration, CancellationToken cancellationToken)
    {
        var lease = await AcquireAsync(firstBackend, cancellationToken).ConfigureAwait(false);
        try
        {
            return await RepeatAsync(duration, async () =>
            {
                var sentAt = clock.GetTimestamp();
                var isRenewed = await firstBackend.RenewAsync(lease.Handle, cancellationToken).ConfigureAwait(false);
                if (!isRenewed)
                    throw CreateLostException();
                return clock.GetElapsedTime(sentAt);
            }).ConfigureAwait(false);
        }
        finally
        {
            await firstBackend.ReleaseAsync(lease.Handle, CancellationToken.None).ConfigureAwait(false);
        }
    }

    private async Task<List<TimeSpan>> MeasureHandoffsAsync(TimeSpan duration, CancellationToken cancellationToken)
    {
        var holder = firstBackend;
        var waiter = secondBackend;
        var held = await AcquireAsync(holder, cancellationToken).ConfigureAwait(false);
        try
        {
            return await RepeatAsync(duration, async () =>
            {
                var waiting = AcquireAsync(waiter, cancellationToken);
                await WaitUntilQueuedAsync(holder, waiting, cancellationToken).ConfigureAwait(false);

                var releasedAt = clock.GetTimestamp();
                var wasHeld = await holder.ReleaseAsync(held.Handle, CancellationToken.None).ConfigureAwait(false);
                held = await waiting.ConfigureAwait(false);
                (holder, waiter) = (waiter, holder);

                // Throw only after the waiter has become the holder, so that its lease is released.
                if (!wasHeld)
                    throw CreateLostException();
                return clock.GetElapsedTime(releasedAt);
            }).ConfigureAwait(false);
        }
        finally
        {
            await holder.ReleaseAsync(held.Handle, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Repeats a measurement for the given duration, at least once. The warm-up calls are discarded, because they include JIT compilation and connecting.
    /// </summary>
    private async Task<List<TimeSpan>> RepeatAsync(TimeSpan duration, Func<Task<TimeSpan>> measure)
    {
        var startedAt = clock.GetTimestamp();
        var times = new List<TimeSpan>();
        for (var iteration = 0; iteration <= WarmUpCount || clock.GetElapsedTime(startedAt) < duration; iteration++)
        {
            var time = await measure().ConfigureAwait(false);
            if (iteration >= WarmUpCount)
                times.Add(time);
        }
        return times;
    }

    /// <summary>Polls the lock until it has a waiter, or until the acquisition has completed, which usually means that it has failed.</summary>
    private async Task WaitUntilQueuedAsync(ILockBackend backend, Task acquisition, CancellationToken cancellationToken)
    {
        while (!acquisition.IsCompleted)
        {
            var lockView = await backend.FindLockAsync(_name, cancellationToken).ConfigureAwait(false);
            if (lockView is { Waiters: > 0 })
                return;

            await Task.Delay(PollInterval, clock, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<AcquiredLease> AcquireAsync(ILockBackend backend, CancellationToken cancellationToken)
    {
        var request = new LockRequest(_name, Ttl, Wait: Ttl / 2, Owner: "redislock bench");
        var lease = await backend.AcquireAsync(request, cancellationToken).ConfigureAwait(false);
        return lease ?? throw CreateLostException();
    }

    private static CommandException CreateLostException() => CommandException.Lost("the benchmark lost its lock.");
}
