using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Values;
using RedisLocking.Timing;

namespace RedisLocking.Cli.Leases;

/// <summary>
/// Renews a lease until the store says that it has ended, or until the store has not answered for so long that the command must end.
/// </summary>
/// <remarks>
/// All times are counted on this machine from before a request was sent, so the lease lasts at least as long in the
/// store. A renewal without an answer is awaited until the warning at most, and a failed one is repeated. After the command was told
/// to end, the lease is not renewed any more, because this cannot be undone.
/// </remarks>
internal sealed class LeaseRenewal(ILockBackend backend, GrantedLease grant, LeaseTimes times, TimeProvider clock)
{
    // Timers and timestamps stand still while the machine is suspended. Only the wall clock shows that time.
    private static readonly TimeSpan LongestSleep = TimeSpan.FromSeconds(1);

    private (long Timestamp, DateTimeOffset WallClock) _countedFrom = (grant.CountedFrom, clock.GetUtcNow() - clock.GetElapsedTime(grant.CountedFrom));

    /// <summary>Renews the lease until it is lost or about to be. Returns null after a cancellation: an exception would delay the release.</summary>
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

    /// <summary>The time since the TTL was last set.</summary>
    public TimeSpan Passed => TimeSpan.FromTicks(Math.Max(clock.GetElapsedTime(_countedFrom.Timestamp).Ticks, (clock.GetUtcNow() - _countedFrom.WallClock).Ticks));

    /// <summary>Waits until this time has passed, or until a cancellation. Returns false if the warning is due first.</summary>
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

        // Timers count whole milliseconds. A time that is rounded down to 0 would cause a busy loop.
        return TimeSpan.FromTicks(Math.Clamp(left.Ticks, TimeSpan.TicksPerMillisecond, LongestSleep.Ticks));
    }

    /// <summary>Returns null if the warning is due and there is no answer.</summary>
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
