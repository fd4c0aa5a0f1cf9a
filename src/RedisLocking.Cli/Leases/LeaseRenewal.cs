using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Values;
using RedisLocking.Timing;

namespace RedisLocking.Cli.Leases;

/// <summary>Renews a lease until the store reports that it's no longer valid, or has been unresponsive for so long that the command must stop.</summary>
/// <remarks>
/// All times are measured on this machine from before a request was sent, so the lease is valid at least as long in the store. A pending renewal is awaited
/// until <see cref="LeaseTimes.Warning"/>, and a failed one is retried. After the command has been signaled to stop, which can't be undone, the lease is no
/// longer renewed.
/// </remarks>
internal sealed class LeaseRenewal(ILockBackend backend, GrantedLease grant, LeaseTimes times, TimeProvider clock)
{
    // Timers and timestamps are paused while the machine is suspended, so wake up regularly to check the wall clock.
    private static readonly TimeSpan LongestSleep = TimeSpan.FromSeconds(1);

    private (long Timestamp, DateTimeOffset WallClock) _countedFrom = (grant.CountedFrom, clock.GetUtcNow() - clock.GetElapsedTime(grant.CountedFrom));

    /// <summary>Renews the lease until it's lost or about to be lost. Returns null if canceled, because an exception would delay the release.</summary>
    public async Task<LeaseLoss?> UntilLostAsync(CancellationToken cancellationToken)
    {
        var next = times.Renewal;
        var why = "no renewal succeeded";
        while (true)
        {
            var isDue = await ReachesAsync(next, cancellationToken).ConfigureAwait(false);
            if (cancellationToken.IsCancellationRequested)
                return null;
            if (!isDue)
                return new LeaseLoss(why, times.End - Passed);

            var sending = (clock.GetTimestamp(), clock.GetUtcNow());
            try
            {
                if (await RenewInTimeAsync(cancellationToken).ConfigureAwait(false) is not { } renewed)
                    continue;
                if (!renewed)
                    return new LeaseLoss("it was taken away, or its TTL has passed", times.Grace);
                _countedFrom = sending;
                next = times.Renewal;
            }
            catch (Exception refused) when (refused is LockUnavailableException or FailedException)
            {
                why = refused.Message;
                next = Passed + times.Pause;
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return null;
            }
        }
    }

    /// <summary>Gets the time since the TTL was last set.</summary>
    public TimeSpan Passed =>
        TimeSpan.FromTicks(Math.Max(clock.GetElapsedTime(_countedFrom.Timestamp).Ticks, (clock.GetUtcNow() - _countedFrom.WallClock).Ticks));

    /// <summary>
    /// Waits until <see cref="Passed"/> reaches <paramref name="moment"/>. Returns false if canceled, or if the command must be stopped first.
    /// </summary>
    private async Task<bool> ReachesAsync(TimeSpan moment, CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            var passed = Passed;
            if (passed >= times.Warning)
                return false;
            if (passed >= moment)
                return true;
            await Task.Delay(UpTo(moment, passed), clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return false;
    }

    private TimeSpan UpTo(TimeSpan moment, TimeSpan passed)
    {
        var left = (moment < times.Warning ? moment : times.Warning) - passed;

        // Timers have a resolution of one millisecond. A delay that is rounded down to 0 would cause a busy loop.
        return TimeSpan.FromTicks(Math.Clamp(left.Ticks, TimeSpan.TicksPerMillisecond, LongestSleep.Ticks));
    }

    /// <summary>Renews the lease and returns whether it's still valid. Returns null if there is no reply before the command must be stopped.</summary>
    private async Task<bool?> RenewInTimeAsync(CancellationToken cancellationToken)
    {
        var left = times.Warning - Passed;
        if (left <= TimeSpan.Zero)
            return null;

        var renewal = backend.RenewAsync(grant.Handle, cancellationToken);
        try
        {
            return await renewal.WaitAsync(left, clock, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return null;
        }
        finally
        {
            if (!renewal.IsCompleted)
                renewal.IgnoreFailure();
        }
    }
}
