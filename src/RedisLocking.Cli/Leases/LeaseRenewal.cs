using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Values;
using RedisLocking.Timing;

namespace RedisLocking.Cli.Leases;

/// <summary>Renews a lease until the store reports that it's no longer valid, or has been unresponsive for so long that the command must stop.</summary>
/// <remarks>
/// The TTL is measured on this machine, starting just before the request that set it was sent, so the lease doesn't expire earlier in the store than it
/// does here. A pending renewal is awaited until <see cref="LeaseTimes.TerminateAt"/>, and a failed one is retried. After a loss is reported, the lease is
/// no longer renewed, because the command is then signaled to stop, which can't be undone.
/// </remarks>
internal sealed class LeaseRenewal(ILockBackend backend, AcquiredLease lease, LeaseTimes times, TimeProvider clock)
{
    // Timers and timestamps are paused while the machine is suspended, so wake up regularly to check the wall clock.
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(1);

    private (long Timestamp, DateTimeOffset WallClock) _ttlStart = (lease.TtlStart, clock.GetUtcNow() - clock.GetElapsedTime(lease.TtlStart));

    private enum RenewalResult
    {
        Renewed,
        Lost,
        TimedOut,
    }

    /// <summary>Gets the function that randomizes a retry delay. Tests replace it to control when retries occur.</summary>
    public Func<TimeSpan, TimeSpan> Jitter { get; init; } = Backoff.Jitter;

    /// <summary>Gets the time since the TTL was last set, by the monotonic clock or the wall clock, whichever has advanced further.</summary>
    public TimeSpan Elapsed => Durations.Max(clock.GetElapsedTime(_ttlStart.Timestamp), clock.GetUtcNow() - _ttlStart.WallClock);

    /// <summary>Renews the lease until it's lost or about to be lost. Returns null if canceled, because an exception would delay the release.</summary>
    public async Task<LeaseLoss?> RenewUntilLostAsync(CancellationToken cancellationToken)
    {
        var nextRenewalAt = times.RenewAt;
        var reason = "no renewal succeeded";
        while (true)
        {
            var isDue = await WaitUntilAsync(nextRenewalAt, cancellationToken).ConfigureAwait(false);
            if (cancellationToken.IsCancellationRequested)
                return null;
            if (!isDue)
                return new LeaseLoss(reason, times.KillAt - Elapsed);

            var sentAt = (clock.GetTimestamp(), clock.GetUtcNow());
            try
            {
                var result = await RenewInTimeAsync(cancellationToken).ConfigureAwait(false);
                if (result == RenewalResult.TimedOut)
                    continue; // The command must be stopped now, so the next iteration reports the loss.
                if (result == RenewalResult.Lost)
                    return new LeaseLoss("it was force-released, or its TTL expired", times.Grace);
                _ttlStart = sentAt;
                nextRenewalAt = times.RenewAt;
            }
            catch (Exception exception) when (exception is LockUnavailableException or CommandException)
            {
                reason = LibraryMessages.UseCommandLineNames(exception.Message);
                nextRenewalAt = Elapsed + Jitter(times.RetryDelay);
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return null;
            }
        }
    }

    /// <summary>
    /// Waits until <see cref="Elapsed"/> reaches <paramref name="dueTime"/>. Returns false if canceled, or if the command must be stopped first.
    /// </summary>
    private async Task<bool> WaitUntilAsync(TimeSpan dueTime, CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            var elapsed = Elapsed;
            if (elapsed >= times.TerminateAt)
                return false;
            if (elapsed >= dueTime)
                return true;
            await Task.Delay(GetDelay(dueTime, elapsed), clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return false;
    }

    private TimeSpan GetDelay(TimeSpan dueTime, TimeSpan elapsed)
    {
        var remaining = Durations.Min(dueTime, times.TerminateAt) - elapsed;

        // Timers have a resolution of one millisecond. A delay that is rounded down to 0 would cause a busy loop.
        return TimeSpan.FromTicks(Math.Clamp(remaining.Ticks, TimeSpan.TicksPerMillisecond, MaxDelay.Ticks));
    }

    /// <summary>Renews the lease. The renewal times out if there is no reply before the command must be stopped.</summary>
    private async Task<RenewalResult> RenewInTimeAsync(CancellationToken cancellationToken)
    {
        var remaining = times.TerminateAt - Elapsed;
        if (remaining <= TimeSpan.Zero)
            return RenewalResult.TimedOut;

        var renewal = backend.RenewAsync(lease.Handle, cancellationToken);
        try
        {
            var isRenewed = await renewal.WaitAsync(remaining, clock, cancellationToken).ConfigureAwait(false);
            return isRenewed ? RenewalResult.Renewed : RenewalResult.Lost;
        }
        catch (TimeoutException)
        {
            return RenewalResult.TimedOut;
        }
        finally
        {
            if (!renewal.IsCompleted)
                renewal.IgnoreFailure();
        }
    }
}
