using System.Globalization;
using System.Runtime.Versioning;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Jobs;
using RedisLocking.Cli.Leases;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Processes;

namespace RedisLocking.Cli.Running;

/// <summary>
/// Runs the user's command as a child process while renewing its lease. If the lease is lost or about to expire, the command's process group receives
/// SIGTERM, and then SIGKILL after a grace period. If renewals fail, the grace period is timed to end before the lease expires.
/// </summary>
[UnsupportedOSPlatform("windows")]
internal sealed class LeasedCommand(ILockBackend backend, RunRequest request, CommandSignals signals, Report report, TimeProvider clock) : IDisposable
{
    // The watchdog kills the command if redislock is killed. This one was started in advance for the next command.
    private Watchdog? _watchdog;

    /// <summary>Specifies the state of a lease at the time of its release.</summary>
    public enum LeaseState
    {
        /// <summary>The lease was still valid.</summary>
        Valid,

        /// <summary>The lease was no longer valid.</summary>
        Lost,

        /// <summary>The store didn't respond.</summary>
        Unknown,
    }

    public void Dispose() => _watchdog?.Dispose();

    /// <summary>Acquires the lock. Returns null if another caller held it for the entire wait, or if a terminating signal arrived.</summary>
    public async Task<AcquiredLease?> AcquireAsync()
    {
        var requestedAt = clock.GetTimestamp();
        try
        {
            var acquiring = backend.AcquireAsync(request.Lock, signals.StopRequested);

            // Start the watchdog while the request is in flight. Starting it while the lock is held would delay the other waiters.
            _watchdog ??= Watchdog.Start();
            var lease = await acquiring.ConfigureAwait(false);
            if (lease is null)
                return null;
            var waited = clock.GetElapsedTime(requestedAt).TotalSeconds;
            WriteEvent(new RunEvent("acquired", lease.Name.Value, lease.Token, Waited: waited));
            return lease;
        }
        catch (OperationCanceledException) when (signals.StopSignal is not null)
        {
            return null;
        }
    }

    /// <summary>Runs the command while the lease is renewed, and releases the lock.</summary>
    /// <param name="lease">The lease.</param>
    /// <param name="attempt">The job attempt, whose result is recorded before the release.</param>
    /// <exception cref="CommandException">The command couldn't be started, or the lease turns out to have been lost before the command exited.</exception>
    public async Task<RunResult> RunAsync(AcquiredLease lease, JobAttempt? attempt = null)
    {
        using var watchdog = _watchdog ?? Watchdog.Start();
        _watchdog = null;
        var renewal = new LeaseRenewal(backend, lease, request.Times, clock);
        if (renewal.Elapsed >= request.Times.TerminateAt)
        {
            await AbandonAsync(lease, attempt).ConfigureAwait(false);
            var message = $"{request.Lock.LeaseDescription} was about to expire before the command could start, so it was not started.";
            return new RunResult(ExitCodes.Lost, CommandException.Lost(message));
        }

        var child = await StartAsync(lease, attempt, watchdog).ConfigureAwait(false);
        if (child is null)
            return new RunResult(ExitCodes.FromSignal(signals.StopSignal!.Value));

        var loss = await RenewWhileRunningAsync(renewal, child).ConfigureAwait(false);
        if (loss is not null)
            return await StopAsync(lease, child, loss).ConfigureAwait(false);

        // If this process was paused, it can observe the exit of the command before the timer of the lease fires, so check the TTL here too.
        var exitedWithinTtl = renewal.Elapsed < request.Times.Ttl;
        var exitCode = await child.Exited.ConfigureAwait(false);
        signals.OnChildExited();
        WriteEvent(new RunEvent("ended", lease.Name.Value, lease.Token, ExitCode: exitCode));

        // A command that was signaled to stop can leave its work unfinished and still exit with 0, so the job must not be recorded as complete.
        if (attempt is not null && exitCode == 0 && signals.StopSignal is { } signal)
            exitCode = ExitCodes.FromSignal(signal);

        var state = await FinishAsync(lease, attempt, exitCode).ConfigureAwait(false);

        // If the store didn't respond, the lease is known to have been valid only if the command exited within the TTL.
        var wasHeld = state == LeaseState.Valid || (state == LeaseState.Unknown && exitedWithinTtl);
        if (wasHeld)
            return new RunResult(exitCode);

        throw CommandException.Lost(
            $"{request.Lock.LeaseDescription} was lost before the command exited with {exitCode.ToString(CultureInfo.InvariantCulture)}. "
            + "Another caller might have held it in the meantime.");
    }

    /// <summary>Releases the lease, and returns the state that it had.</summary>
    public async Task<LeaseState> ReleaseAsync(AcquiredLease lease)
    {
        try
        {
            var wasHeld = await backend.ReleaseAsync(lease.Handle, CancellationToken.None).ConfigureAwait(false);
            return wasHeld ? LeaseState.Valid : LeaseState.Lost;
        }
        catch (LockUnavailableException unavailable)
        {
            report.WriteNote($"{unavailable.Message} If the release failed, the lease expires after its TTL.");
            return LeaseState.Unknown;
        }
    }

    /// <summary>Starts the command. If it isn't started, releases the lease. Returns null if a terminating signal arrived first.</summary>
    private async Task<ChildProcess?> StartAsync(AcquiredLease lease, JobAttempt? attempt, Watchdog watchdog)
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["REDISLOCK_TOKEN"] = lease.Token.ToString(CultureInfo.InvariantCulture),
            ["REDISLOCK_KEY"] = lease.Name.Value,
        };
        attempt?.AddVariables(variables);
        ChildProcess? child = null;
        try
        {
            child = signals.StartChild(() => ChildProcess.Start(request.Command, variables, watchdog));
            return child;
        }
        finally
        {
            if (child is null)
                await AbandonAsync(lease, attempt).ConfigureAwait(false);
        }
    }

    /// <summary>Releases the lease after the command has exited, and returns the state that it had.</summary>
    private async Task<LeaseState> FinishAsync(AcquiredLease lease, JobAttempt? attempt, int exitCode)
    {
        if (attempt is null || exitCode != 0)
        {
            if (signals.StopSignal is not null)
                return await AbandonAsync(lease, attempt).ConfigureAwait(false);

            return await ReleaseAsync(lease).ConfigureAwait(false);
        }

        // The store records the completion only under a valid lease, so the result of the release isn't needed.
        var isRecorded = await attempt.CompleteAsync().ConfigureAwait(false);
        await ReleaseAsync(lease).ConfigureAwait(false);
        return isRecorded ? LeaseState.Valid : LeaseState.Lost;
    }

    /// <summary>Cancels the attempt and releases the lock, for a command that wasn't started or was signaled to stop.</summary>
    private async Task<LeaseState> AbandonAsync(AcquiredLease lease, JobAttempt? attempt)
    {
        if (attempt is not null)
            await attempt.CancelAsync().ConfigureAwait(false);
        return await ReleaseAsync(lease).ConfigureAwait(false);
    }

    /// <summary>Renews the lease while the command runs. Returns the loss, or null if the command exited first.</summary>
    private static async Task<LeaseLoss?> RenewWhileRunningAsync(LeaseRenewal renewal, ChildProcess child)
    {
        using var cancellation = new CancellationTokenSource();
        var renewing = renewal.RenewUntilLostAsync(cancellation.Token);
        var completed = await Task.WhenAny(child.Exited, renewing).ConfigureAwait(false);
        if (completed == renewing)
            return await renewing.ConfigureAwait(false);

        await cancellation.CancelAsync().ConfigureAwait(false);
        await ((Task)renewing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return null;
    }

    /// <summary>Terminates the command because its lease is lost or about to be lost.</summary>
    private async Task<RunResult> StopAsync(AcquiredLease lease, ChildProcess child, LeaseLoss loss)
    {
        WriteEvent(new RunEvent("lost", lease.Name.Value, lease.Token, Why: loss.Reason));
        report.WriteNote($"{request.Lock.LeaseDescription} is lost: {loss.Reason}. Stopping the command.");
        var exitedInTime = await ProcessGroup.TerminateAsync(child, loss.Remaining, clock).ConfigureAwait(false);
        var exitCode = await child.Exited.ConfigureAwait(false);
        signals.OnChildExited();
        var outcome = exitedInTime ? "exited" : "was killed because it did not exit in time";
        var message = $"{request.Lock.LeaseDescription} was lost, and the command {outcome} ({exitCode.ToString(CultureInfo.InvariantCulture)}).";
        return new RunResult(exitCode, CommandException.Lost(message));
    }

    private void WriteEvent(RunEvent runEvent) => report.WriteEvent(runEvent, static () => RunJson.Default.RunEvent);
}
