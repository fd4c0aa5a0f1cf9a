using System.Globalization;
using System.Runtime.Versioning;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Jobs;
using RedisLocking.Cli.Leases;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Processes;

namespace RedisLocking.Cli.Running;

/// <summary>
/// Runs a command while its lease is renewed. If the lease is lost, the process group of the command gets TERM, and KILL after its
/// grace period, which ends before the TTL.
/// </summary>
[UnsupportedOSPlatform("windows")]
internal sealed class LeasedCommand(ILockBackend backend, RunRequest request, CommandSignals signals, Report report, TimeProvider clock) : IDisposable
{
    // For the next command.
    private Watchdog? _watchdog;

    public void Dispose() => _watchdog?.Dispose();

    /// <summary>Returns null if somebody else held the lock for the whole wait, or if a signal came.</summary>
    public async Task<GrantedLease?> AcquireAsync()
    {
        var asked = clock.GetTimestamp();
        try
        {
            var acquiring = backend.AcquireAsync(request.Lock, signals.ToldToEnd);

            // Started while the store works on the answer, because other processes wait for the time between two commands.
            _watchdog ??= Watchdog.Start();
            if (await acquiring.ConfigureAwait(false) is not { } grant)
                return null;
            report.Event(new RunEvent("acquired", grant.Name.Value, grant.Token, Waited: clock.GetElapsedTime(asked).TotalSeconds), static () => RunJson.Default.RunEvent);
            return grant;
        }
        catch (OperationCanceledException) when (signals.First is not null)
        {
            return null;
        }
    }

    /// <summary>Runs the command while the lease is renewed, and releases the lock.</summary>
    /// <param name="grant">The lease.</param>
    /// <param name="attempt">The attempt of a job, whose end is recorded before the release.</param>
    /// <exception cref="FailedException">The command could not be started, or the lease had ended unnoticed before the command did.</exception>
    public async Task<CommandEnd> HoldAsync(GrantedLease grant, JobAttempt? attempt = null)
    {
        using var watchdog = _watchdog ?? Watchdog.Start();
        _watchdog = null;
        var renewal = new LeaseRenewal(backend, grant, request.Times, clock);
        if (renewal.Passed >= request.Times.Warning)
        {
            await GiveBackAsync(grant, attempt).ConfigureAwait(false);
            return new CommandEnd(ExitCodes.Lost, FailedException.Lost($"{request.Lock.Held} was almost over before the command could start, so it was not started."));
        }

        if (await StartAsync(grant, attempt, watchdog).ConfigureAwait(false) is not { } child)
            return new CommandEnd(ExitCodes.OfSignal(signals.First!.Value));

        if (await UntilLostAsync(renewal, child).ConfigureAwait(false) is { } loss)
            return await EndAsync(grant, child, loss).ConfigureAwait(false);

        // After a pause of this process, the end of the command can be noticed before the timer of the lease.
        var endedInTime = renewal.Passed < request.Times.Ttl;
        var exitCode = await child.Exited.ConfigureAwait(false);
        signals.End();
        report.Event(new RunEvent("ended", grant.Name.Value, grant.Token, ExitCode: exitCode), static () => RunJson.Default.RunEvent);

        // A command that was told to end may stop half-way and still exit with 0.
        if (attempt is not null && exitCode == 0 && signals.First is { } signal)
            exitCode = ExitCodes.OfSignal(signal);
        return await FinishAsync(grant, attempt, exitCode).ConfigureAwait(false) ?? endedInTime
            ? new CommandEnd(exitCode)
            : throw FailedException.Lost($"{request.Lock.Held} ended before the command did, which ended with {exitCode.ToString(CultureInfo.InvariantCulture)}. Somebody else may have had it in between.");
    }

    /// <summary>Returns false if the lease had already ended, and null if the store did not answer.</summary>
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

    /// <summary>Returns null if a signal came first.</summary>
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
            return child = signals.Begin(() => ChildProcess.Start(request.Command, variables, watchdog));
        }
        finally
        {
            if (child is null)
                await GiveBackAsync(grant, attempt).ConfigureAwait(false);
        }
    }

    /// <summary>Releases the lock after the command has ended. Returns whether the lease had lasted, or null if the store did not answer.</summary>
    private async Task<bool?> FinishAsync(GrantedLease grant, JobAttempt? attempt, int exitCode)
    {
        if (attempt is null || exitCode != 0)
            return await (signals.First is null ? ReleaseAsync(grant) : GiveBackAsync(grant, attempt)).ConfigureAwait(false);

        // The store records the completion only under the lease, so the answer to the release adds nothing.
        var isRecorded = await attempt.CompleteAsync().ConfigureAwait(false);
        await ReleaseAsync(grant).ConfigureAwait(false);
        return isRecorded;
    }

    /// <summary>Releases the lock of a command that was not started, or was told to end.</summary>
    private async Task<bool?> GiveBackAsync(GrantedLease grant, JobAttempt? attempt)
    {
        if (attempt is not null)
            await attempt.CancelAsync().ConfigureAwait(false);
        return await ReleaseAsync(grant).ConfigureAwait(false);
    }

    /// <summary>Returns null if the command ended first.</summary>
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
        report.Note($"{request.Lock.Held} is lost: {loss.Why}. The command is told to end.");
        var killed = !await GroupEnd.EndAsync(child, loss.Left, clock).ConfigureAwait(false);
        var exitCode = await child.Exited.ConfigureAwait(false);
        signals.End();
        return new CommandEnd(exitCode, FailedException.Lost(
            $"{request.Lock.Held} was lost, and the command {(killed ? "was killed because it did not end in time" : "ended")} ({exitCode.ToString(CultureInfo.InvariantCulture)})."));
    }
}
