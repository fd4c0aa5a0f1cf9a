using System.Globalization;
using System.Runtime.Versioning;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Jobs;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Processes;
using RedisLocking.Cli.Values;
using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;

namespace RedisLocking.Cli.Running;

/// <summary>
/// Represents one run of <c>redislock run --cron</c>. All hosts wait for the lock. Each host that acquires it runs the command, unless the job record shows
/// that the occurrence must not run. The next host therefore takes over if the command fails or its host crashes.
/// </summary>
/// <remarks>
/// An occurrence is one time at which the schedule is due. The job record, which all hosts share, stores the last occurrences that were started and
/// completed.
/// </remarks>
[UnsupportedOSPlatform("windows")]
internal sealed class ScheduledRun(ILockBackend backend, RunRequest request, JobRequest job, Report report, TimeProvider clock) : IDisposable
{
    /// <summary>
    /// The maximum time for retrying the first read of the job record. All hosts start at the same time, so without retries, a short outage would make
    /// all of them miss the occurrence. The time is limited because a longer failure can indicate a wrong address.
    /// </summary>
    private static readonly TimeSpan MaxInitialOutage = TimeSpan.FromMinutes(10);

    private readonly CommandSignals _signals = new();

    private LockName Name => request.Lock.Name;

    private DateTimeOffset Due => job.Occurrence.Due;

    private TimeSpan Wait => request.Lock.Wait < TimeSpan.Zero ? TimeSpan.MaxValue : request.Lock.Wait;

    public void Dispose() => _signals.Dispose();

    /// <summary>Runs the occurrence, unless another host has handled it.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync()
    {
        using var listener = Signals.Listen(Signals.Forwarded, _signals.OnReceived);
        var status = await TryReadInitialStatusAsync().ConfigureAwait(false);
        if (status is not null)
        {
            // Check the record before waiting for the lock. Otherwise, a host that starts late could wait while a later occurrence holds the lock.
            if (status.GetFinalOutcome(Due) is { } finalOutcome)
                return SkipOrThrow(finalOutcome, status);
            await WaitUntilDueAsync(status.Now).ConfigureAwait(false);
        }

        using var leased = new LeasedCommand(backend, request, _signals, report, clock);

        // If the store has never responded, its address might be wrong, so a failed acquisition isn't retried.
        var retryTimeout = status is null ? TimeSpan.Zero : Wait;
        AcquiredLease? lease = null;
        if (_signals.StopSignal is null)
            lease = await RetryAsync(leased.AcquireAsync, retryTimeout).ConfigureAwait(false);

        if (lease is not null)
            return await RunUnderLeaseAsync(leased, lease).ConfigureAwait(false);
        if (_signals.StopSignal is { } signal)
            return ExitCodes.FromSignal(signal);

        return await HandleNotRunAsync().ConfigureAwait(false);
    }

    /// <summary>Starts an attempt and runs the command, unless the job record rejects the attempt. Returns the exit code.</summary>
    private async Task<int> RunUnderLeaseAsync(LeasedCommand leased, AcquiredLease lease)
    {
        var previousStatus = await TryReadLastAttemptAsync().ConfigureAwait(false);
        var start = await BeginAsync(leased, lease).ConfigureAwait(false);
        return start switch
        {
            StartedAttempt started => await RunAttemptAsync(leased, lease, started, previousStatus).ConfigureAwait(false),
            JobOutcome.Superseded => await HandleNotRunAsync().ConfigureAwait(false),
            JobOutcome rejection => SkipOrThrow(rejection, previousStatus),
        };
    }

    private async Task<int> RunAttemptAsync(LeasedCommand leased, AcquiredLease lease, StartedAttempt started, JobStatus? previousStatus)
    {
        if (JobConflict.Find(Name, job, previousStatus) is { } conflict)
            Warn($"job '{Name}' takes over {job.Occurrence} from another job, which will not be retried. {conflict.Message}");

        var attempt = new JobAttempt(backend.Jobs, lease, job.Occurrence, started.Number, clock);
        var result = await leased.RunAsync(lease, attempt).ConfigureAwait(false);
        return result.LostException is null ? result.ExitCode : throw result.LostException;
    }

    /// <summary>
    /// Reads the job record. Returns null in a long outage, because the wait for the lock might outlast it, and the record is checked again under the lock.
    /// </summary>
    private async Task<JobStatus?> TryReadInitialStatusAsync()
    {
        try
        {
            return await RetryAsync(() => backend.Jobs.ReadAsync(Name, CancellationToken.None), Durations.Min(Wait, MaxInitialOutage)).ConfigureAwait(false);
        }
        catch (LockUnavailableException)
        {
            return null;
        }
    }

    /// <summary>
    /// Reads the job record before a new attempt updates it, to find out which command and schedule started the previous attempt. Returns null if the
    /// read fails, because the result is used only to report another job that uses the same key.
    /// </summary>
    private async Task<JobStatus?> TryReadLastAttemptAsync()
    {
        try
        {
            return await backend.Jobs.ReadAsync(Name, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is LockUnavailableException or CommandException)
        {
            return null;
        }
    }

    /// <summary>
    /// Waits until the occurrence is due by the store's clock. A host whose clock is ahead would otherwise supersede an occurrence that isn't due yet.
    /// </summary>
    private async Task WaitUntilDueAsync(DateTimeOffset now)
    {
        if (Due - now > Occurrences.MaxAhead)
            throw Occurrences.CreateTooFarAheadException(Due, Name, now);
        if (Due > now)
            await Task.Delay(Due - now, clock, _signals.StopRequested).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Starts an attempt, and retries during a short outage. Releases the lock if no attempt is started.</summary>
    private async Task<JobStart> BeginAsync(LeasedCommand leased, AcquiredLease lease)
    {
        var hasStarted = false;
        try
        {
            var start = await RetryAsync(() => backend.Jobs.BeginAsync(lease, Due, job.MaxAttempts, job.Scheduler), request.Times.TerminateAt)
                .ConfigureAwait(false);
            hasStarted = start is StartedAttempt;
            return start;
        }
        finally
        {
            if (!hasStarted)
                await leased.ReleaseAsync(lease).ConfigureAwait(false);
        }
    }

    private Task<T> RetryAsync<T>(Func<Task<T>> step, TimeSpan retryTimeout) => JobStoreRetry.RetryAsync(step, retryTimeout, clock, _signals.StopRequested);

    /// <summary>
    /// Determines the result if this host didn't run the occurrence. It isn't an error if another host is running it or might have completed it.
    /// </summary>
    private async Task<int> HandleNotRunAsync()
    {
        var status = await backend.Jobs.ReadAsync(Name, CancellationToken.None).ConfigureAwait(false);
        if (status.LastStarted == Due || status.LastCompleted >= Due)
            return SkipOrThrow(status.GetFinalOutcome(Due) ?? JobOutcome.Busy, status, mayBeMissed: status.LastCompleted > Due);
        if (status.LastStarted > Due)
        {
            throw new CommandException(
                ExitCodes.Conflict, "conflict", $"job '{Name}' was not completed for {job.Occurrence}, and a later occurrence has started.");
        }

        throw Conflicts.CreateException(request.Lock);
    }

    /// <summary>Reports that this host skips the occurrence, and returns the exit code.</summary>
    /// <param name="outcome">The reason why the occurrence doesn't run.</param>
    /// <param name="status">The job record, or null if it couldn't be read.</param>
    /// <param name="mayBeMissed">Whether a later occurrence has completed, so that the record no longer shows whether this one ran.</param>
    /// <exception cref="CommandException">A different job uses the same key, or the occurrence has no attempts left.</exception>
    private int SkipOrThrow(JobOutcome outcome, JobStatus? status, bool mayBeMissed = false)
    {
        if (JobConflict.Find(Name, job, status) is { } conflict)
        {
            var conflictMessage = $"job '{Name}' did not run this command for {job.Occurrence}. {conflict.Message}";
            if (conflict.IsOtherJob)
                throw new CommandException(ExitCodes.Conflict, "conflict", conflictMessage);

            Warn(conflictMessage);
        }

        var (reason, message) = outcome switch
        {
            JobOutcome.AlreadyCompleted => ("already-completed", "it is complete"),
            JobOutcome.Superseded => ("superseded", "a later occurrence has started"),
            JobOutcome.Busy => ("busy", "another host is running it"),

            // No attempts are left. This host reports the failure, because the host that made the last attempt might have crashed without reporting it.
            _ => throw new CommandException(ExitCodes.AttemptsExhausted, "given-up", string.Create(
                CultureInfo.InvariantCulture,
                $"job '{Name}' has no attempts left for {job.Occurrence}: every attempt failed or was interrupted (--attempts {job.MaxAttempts}).")),
        };
        report.WriteEvent(new RunEvent("skipped", Name.Value, Token: null, Why: reason), static () => RunJson.Default.RunEvent);

        // Cron sends an email for any output, so a normal skip is reported only on a terminal.
        if (mayBeMissed || !Console.IsErrorRedirected)
            report.WriteNote($"job '{Name}' is skipped for {job.Occurrence}, because {message}.");
        return ExitCodes.Success;
    }

    private void Warn(string message)
    {
        report.WriteEvent(new RunEvent("clash", Name.Value, Token: null, Warning: message), static () => RunJson.Default.RunEvent);
        report.WriteNote(message);
    }
}
