namespace RedisLocking.TestWorker.Campaign;

/// <summary>Repeatedly acquires locks based on a seed, writes while holding them, and logs the results.</summary>
internal sealed class CampaignFlow(FencedRegister register, EventLog log, HolderWatch watch, Random random, CampaignOptions options)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    private readonly LockChooser _chooser = new(random, options);

    // Completes when the results of all background releases have been logged.
    private Task _backgroundReleases = Task.CompletedTask;

    public async Task RunAsync(Providers providers, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            using (var cancellation = _chooser.NextCancellation())
                await AcquireAndReleaseAsync(providers.Current, _chooser.Next(), _chooser.NextWait(), cancellation.Token);

            // Sometimes skip the delay, so that the next acquisition overlaps the pending release.
            if (_backgroundReleases.IsCompleted || random.Next(2) == 0)
                await Task.Delay(random.Next(20), CancellationToken.None);
        }

        await _backgroundReleases;
    }

    /// <summary>Repeatedly acquires one lock until <paramref name="stop"/> completes.</summary>
    public async Task RepeatAsync(WorkerProvider provider, LockChoice choice, Task stop)
    {
        while (!stop.IsCompleted)
        {
            await AcquireAndReleaseAsync(provider, choice, RetryInterval, CancellationToken.None);
            await Task.Delay(RetryInterval);
        }

        await _backgroundReleases;
    }

    /// <summary>Acquires, holds and releases once.</summary>
    public async Task AcquireAndReleaseAsync(WorkerProvider provider, LockChoice choice, TimeSpan wait, CancellationToken cancellation)
    {
        var held = await AcquireAsync(provider, choice, wait, cancellation);
        if (held is null)
            return;

        await UseAsync(held, choice);
        for (var left = choice.ModeChanges; left > 0; left--)
        {
            held = await ChangeModeAsync(provider, held);
            await UseAsync(held, choice);
        }

        held.BeginRelease();
        if (options.ReleasesInBackground)
            await held.Lease.DisposeAsync();
        var release = held.ReleaseAsync();
        if (options.ReleasesInBackground && !choice.IsProbe)
            _backgroundReleases = Task.WhenAll(_backgroundReleases, release);
        else
            await release;
    }

    /// <summary>Acquires the lock. Returns null if the lock is busy, the call is canceled, or the store, provider or session is unavailable.</summary>
    public Task<HeldLease?> AcquireAsync(WorkerProvider provider, LockChoice choice, TimeSpan wait, CancellationToken cancellation) => AttemptAsync(
        choice.Parts,
        wait,
        () => choice.CreateLock(provider).TryAcquireAsync(wait, cancellation),
        failure => provider.IsClosedError(failure) || (choice.InSession && failure is LockLostException or ObjectDisposedException));

    // Logs an acquire attempt and its outcome. An exception for which isExpectedFailure returns true is logged like an outage instead of propagating.
    private async Task<HeldLease?> AttemptAsync(
        IReadOnlyList<LockChoicePart> parts, TimeSpan wait, Func<ValueTask<ILockLease?>> acquire, Predicate<Exception> isExpectedFailure)
    {
        var requestedAt = EventLog.Now;
        int[] attemptIds = [.. parts.Select(part => log.LogRequested(requestedAt, part, wait))];
        var outcome = "refused";
        try
        {
            var lease = await acquire();
            if (lease is not null)
                return new HeldLease(log, watch, parts, attemptIds, lease);
        }
        catch (Exception failure) when (failure is LockUnavailableException or OperationCanceledException || isExpectedFailure(failure))
        {
            outcome = "unavailable";
        }

        var completedAt = EventLog.Now;
        foreach (var attemptId in attemptIds)
            log.LogEvent(outcome, completedAt, attemptId);
        return null;
    }

    /// <summary>Upgrades a read lease or downgrades a write lease, and returns the lease that is held afterward.</summary>
    private async Task<HeldLease> ChangeModeAsync(WorkerProvider provider, HeldLease held)
    {
        // The Lost token of a replaced lease is never canceled, so it no longer indicates whether the lock is held.
        held.Unwatch();
        if (!held.LogIfHeld("kept"))
            return held;

        var upgrades = !held.Parts[0].IsExclusive;
        var wait = upgrades ? _chooser.NextWait() : TimeSpan.Zero;
        using var cancellation = _chooser.NextCancellation();
        var next = await AttemptAsync(
            [held.Parts[0] with { Kind = upgrades ? "write" : "read" }],
            wait,
            async () => upgrades ? await held.Lease.TryUpgradeAsync(wait, cancellation.Token) : await held.Lease.DowngradeAsync(cancellation.Token),
            failure => failure is LockLostException || provider.IsClosedError(failure));
        if (next is null)
            return held;

        // No other writer can acquire the lock during an upgrade, so the read lease is considered held until the write lease starts.
        if (upgrades && next.LogIfHeld("kept"))
            held.LogEvent("releasing", next.GrantedAt);
        await held.ReleaseAsync();
        return next;
    }

    private async Task UseAsync(HeldLease held, LockChoice choice)
    {
        await held.WriteAsync(register);
        if (!choice.IsProbe)
            await WorkAsync(held);

        // Sometimes write without checking the lease. Fencing tokens must protect against such a holder.
        var canWrite = random.Next(4) == 0;
        if (!canWrite)
            canWrite = held.LogIfHeld("kept");
        if (canWrite)
            await held.WriteAsync(register);
    }

    private async Task WorkAsync(HeldLease held)
    {
        // Most hold times are short, and many are zero, which lets a newer server release without a script. A few are long enough to require renewal.
        var isLongHold = random.Next(20) == 0;
        var holdTime = isLongHold
            ? options.MaxHoldTime * (1 + (2 * random.NextDouble())) / 3
            : TimeSpan.FromMilliseconds(Math.Max(0, random.Next(-15, 30)));

        // Checking an expired lease cancels its Lost token. Only a holder that doesn't check can verify that the token is canceled automatically.
        var checksLease = random.Next(2) == 0;
        while (watch.HoldUntilLost || TimeProvider.System.GetElapsedTime(held.GrantedAt) < holdTime)
        {
            var queriesLease = !held.IsWatched || (checksLease && watch.CanCheckLeases);
            if (queriesLease)
            {
                if (!held.LogIfHeld("kept"))
                    return;
            }
            else if (!held.IsHeldAccordingToCallbacks)
            {
                return;
            }

            await Task.Delay(random.Next(1, 20));
        }
    }
}
