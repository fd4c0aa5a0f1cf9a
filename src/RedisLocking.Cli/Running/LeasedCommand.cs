using System.Globalization;
using System.Runtime.Versioning;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Jobs;
using RedisLocking.Cli.Leases;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Processes;

namespace RedisLocking.Cli.Running;

/// <summary>
/// Runs a command and renews its lease. If the lease is lost, the command's process group receives TERM, and then KILL after a grace period that ends
/// before the TTL.
/// </summary>
[UnsupportedOSPlatform("windows")]
internal sealed class LeasedCommand(ILockBackend backend, RunRequest request, CommandSignals signals, Report report, TimeProvider clock) : IDisposable
{
    // The watchdog that was started in advance for the next command.
    private Watchdog? _watchdog;

    public void Dispose() => _watchdog?.Dispose();

    /// <summary>Acquires the lock. Returns null if another caller held it for the entire wait, or if a terminating signal arrived.</summary>
    public async Task<GrantedLease?> AcquireAsync()
    {
        var asked = clock.GetTimestamp();
        try
        {
            var acquiring = backend.AcquireAsync(request.Lock, signals.ToldToEnd);

            // Start the watchdog while the request is in flight. After the acquisition, that time would delay the other waiters.
            _watchdog ??= Watchdog.Start();
            if (await acquiring.ConfigureAwait(false) is not { } grant)
                return null;
            var waited = clock.GetElapsedTime(asked).TotalSeconds;
            report.Event(new RunEvent("acquired", grant.Name.Value, grant.Token, Waited: waited), static () => RunJson.Default.RunEvent);
            return grant;
        }
        catch (OperationCanceledException) when (signals.First is not null)
        {
            return null;
        }
    }

    /// <summary>Runs the command while the lease is renewed, and releases the lock.</summary>
    /// <param name="grant">The lease.</param>
    /// <param name="attempt">The job attempt, whose result is recorded before the release.</param>
    /// <exception cref="FailedException">The command couldn't be started, or the lease turns out to have been lost before the command exited.</exception>
    public async Task<CommandEnd> HoldAsync(GrantedLease grant, JobAttempt? attempt = null)
    {
        using var watchdog = _watchdog ?? Watchdog.Start();
        _watchdog = null;
        var renewal = new LeaseRenewal(backend, grant, request.Times, clock);
        if (renewal.Passed >= request.Times.Warning)
        {
            await GiveBackAsync(grant, attempt).ConfigureAwait(false);
            var message = $"{request.Lock.Held} was about to expire before the command could start, so it was not started.";
            return new CommandEnd(ExitCodes.Lost, FailedException.Lost(message));
        }

        if (await StartAsync(grant, attempt, watchdog).ConfigureAwait(false) is not { } child)
            return new CommandEnd(ExitCodes.OfSignal(signals.First!.Value));

        if (await UntilLostAsync(renewal, child).ConfigureAwait(false) is { } loss)
            return await EndAsync(grant, child, loss).ConfigureAwait(false);

        // If this process was paused, it can observe the exit of the command before the timer of the lease fires.
        var endedInTime = renewal.Passed < request.Times.Ttl;
        var exitCode = await child.Exited.ConfigureAwait(false);
        signals.End();
        report.Event(new RunEvent("ended", grant.Name.Value, grant.Token, ExitCode: exitCode), static () => RunJson.Default.RunEvent);

        // A command that was signaled to stop can leave its work unfinished and still exit with 0.
        if (attempt is not null && exitCode == 0 && signals.First is { } signal)
            exitCode = ExitCodes.OfSignal(signal);
        var wasHeld = await FinishAsync(grant, attempt, exitCode).ConfigureAwait(false);
        if (wasHeld ?? endedInTime)
            return new CommandEnd(exitCode);
        throw FailedException.Lost(
            $"{request.Lock.Held} was lost before the command exited with {exitCode.ToString(CultureInfo.InvariantCulture)}. "
            + "Another caller might have held it in the meantime.");
    }

    /// <summary>Releases the lease. Returns false if it was no longer valid, or null if the store didn't respond.</summary>
    public async Task<bool?> ReleaseAsync(GrantedLease grant)
    {
        try
        {
            return await backend.ReleaseAsync(grant.Handle, CancellationToken.None).ConfigureAwait(false);
        }
        catch (LockUnavailableException unavailable)
        {
            report.Note($"{unavailable.Message} The lock is free after its TTL at the latest.");
            return null;
        }
    }

    /// <summary>Starts the command. If it isn't started, releases the lease. Returns null if a terminating signal arrived first.</summary>
    private async Task<ChildProcess?> StartAsync(GrantedLease grant, JobAttempt? attempt, Watchdog watchdog)
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["REDISLOCK_TOKEN"] = grant.Token.ToString(CultureInfo.InvariantCulture),
            ["REDISLOCK_KEY"] = grant.Name.Value,
        };
        attempt?.AddVariables(variables);
        ChildProcess? child = null;
        try
        {
            child = signals.Begin(() => ChildProcess.Start(request.Command, variables, watchdog));
            return child;
        }
        finally
        {
            if (child is null)
                await GiveBackAsync(grant, attempt).ConfigureAwait(false);
        }
    }

    /// <summary>Releases the lock after the command has exited. Returns whether the lease was still valid, or null if the store didn't respond.</summary>
    private async Task<bool?> FinishAsync(GrantedLease grant, JobAttempt? attempt, int exitCode)
    {
        if (attempt is null || exitCode != 0)
            return await (signals.First is null ? ReleaseAsync(grant) : GiveBackAsync(grant, attempt)).ConfigureAwait(false);

        // The store records the completion only under a valid lease, so the result of the release isn't needed.
        var isRecorded = await attempt.CompleteAsync().ConfigureAwait(false);
        await ReleaseAsync(grant).ConfigureAwait(false);
        return isRecorded;
    }

    /// <summary>Cancels the attempt and releases the lock, for a command that wasn't started or was signaled to stop.</summary>
    private async Task<bool?> GiveBackAsync(GrantedLease grant, JobAttempt? attempt)
    {
        if (attempt is not null)
            await attempt.CancelAsync().ConfigureAwait(false);
        return await ReleaseAsync(grant).ConfigureAwait(false);
    }

    /// <summary>Renews the lease while the command runs. Returns the loss, or null if the command exited first.</summary>
    private static async Task<LeaseLoss?> UntilLostAsync(LeaseRenewal renewal, ChildProcess child)
    {
        using var over = new CancellationTokenSource();
        var lost = renewal.UntilLostAsync(over.Token);
        var first = await Task.WhenAny(child.Exited, lost).ConfigureAwait(false);
        if (first == lost)
            return await lost.ConfigureAwait(false);
        await over.CancelAsync().ConfigureAwait(false);
        await ((Task)lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return null;
    }

    private async Task<CommandEnd> EndAsync(GrantedLease grant, ChildProcess child, LeaseLoss loss)
    {
        report.Event(new RunEvent("lost", grant.Name.Value, grant.Token, Why: loss.Why), static () => RunJson.Default.RunEvent);
        report.Note($"{request.Lock.Held} is lost: {loss.Why}. Stopping the command.");
        var killed = !await GroupEnd.EndAsync(child, loss.Left, clock).ConfigureAwait(false);
        var exitCode = await child.Exited.ConfigureAwait(false);
        signals.End();
        var outcome = killed ? "was killed because it did not exit in time" : "exited";
        var message = $"{request.Lock.Held} was lost, and the command {outcome} ({exitCode.ToString(CultureInfo.InvariantCulture)}).";
        return new CommandEnd(exitCode, FailedException.Lost(message));
    }
}
