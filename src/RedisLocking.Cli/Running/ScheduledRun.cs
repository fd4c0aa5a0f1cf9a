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
[UnsupportedOSPlatform("windows")]
internal sealed class ScheduledRun(ILockBackend backend, RunRequest request, JobRequest job, Report report, TimeProvider clock) : IDisposable
{
    /// <summary>
    /// How long the first read is retried. All hosts start at the same time, so a short outage would otherwise lose the occurrence. A longer failure can
    /// indicate a wrong address.
    /// </summary>
    private static readonly TimeSpan LongestRestart = TimeSpan.FromMinutes(10);

    private readonly CommandSignals _signals = new();

    private LockName Name => request.Lock.Name;

    private DateTimeOffset Due => job.Occurrence.Due;

    private TimeSpan Wait => request.Lock.Wait < TimeSpan.Zero ? TimeSpan.MaxValue : request.Lock.Wait;

    public void Dispose() => _signals.Dispose();

    /// <summary>Runs the occurrence, unless another host has handled it.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync()
    {
        using var listening = Signals.Listen(Signals.Forwarded, _signals.OnReceived);
        var status = await TryReadAsync().ConfigureAwait(false);
        if (status is not null)
        {
            // A late host must not wait for the run of a later occurrence.
            if (status.OutcomeOf(Due) is { } settled)
                return Skip(settled, status);
            await UntilDueAsync(status.Now).ConfigureAwait(false);
        }

        using var leased = new LeasedCommand(backend, request, _signals, report, clock);
        var patience = status is null ? TimeSpan.Zero : Wait;
        var grant = _signals.First is null ? await RepeatAsync(leased.AcquireAsync, patience).ConfigureAwait(false) : null;
        if (grant is null)
            return _signals.First is { } signal ? ExitCodes.OfSignal(signal) : await AfterWaitAsync().ConfigureAwait(false);

        status = await TryReadLastAttemptAsync().ConfigureAwait(false);
        var start = await BeginAsync(leased, grant).ConfigureAwait(false);
        if (start.Refusal is { } refusal)
            return refusal == JobOutcome.Superseded ? await AfterWaitAsync().ConfigureAwait(false) : Skip(refusal, status);
        if (JobClash.Find(Name, job, status) is { } clash)
            Warn($"job '{Name}' takes over {job.Occurrence} from another job, which is then not tried again. {clash.Sentence}");

        var end = await leased.HoldAsync(grant, new JobAttempt(backend.Jobs, grant, job.Occurrence, start.Attempt, clock)).ConfigureAwait(false);
        return end.Lost is null ? end.ExitCode : throw end.Lost;
    }

    /// <summary>
    /// Reads the job record. Returns null in a long outage, because the wait for the lock might outlast it, and the record is checked again under the lock.
    /// </summary>
    private async Task<JobStatus?> TryReadAsync()
    {
        try
        {
            return await RepeatAsync(() => backend.Jobs.ReadAsync(Name, CancellationToken.None), Durations.Min(Wait, LongestRestart)).ConfigureAwait(false);
        }
        catch (LockUnavailableException)
        {
            return null;
        }
    }

    /// <summary>Reads the scheduler of the last attempt before a new attempt replaces it. It's needed only for a warning, so a failure returns null.</summary>
    private async Task<JobStatus?> TryReadLastAttemptAsync()
    {
        try
        {
            return await backend.Jobs.ReadAsync(Name, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is LockUnavailableException or FailedException)
        {
            return null;
        }
    }

    /// <summary>
    /// Waits until the occurrence is due by the store's clock. A host whose clock is ahead would otherwise supersede an occurrence that isn't due yet.
    /// </summary>
    private async Task UntilDueAsync(DateTimeOffset now)
    {
        if (Due - now > Occurrences.MostAhead)
            throw Occurrences.TooFarAhead(Due, Name, now);
        if (Due > now)
            await Task.Delay(Due - now, clock, _signals.ToldToEnd).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Starts an attempt, and retries during a short outage. Releases the lock if no attempt is started.</summary>
    private async Task<JobStart> BeginAsync(LeasedCommand leased, GrantedLease grant)
    {
        JobStart start = default;
        try
        {
            start = await RepeatAsync(() => backend.Jobs.BeginAsync(grant, Due, job.MaxAttempts, job.Scheduler), request.Times.Warning).ConfigureAwait(false);
            return start;
        }
        finally
        {
            if (start.Attempt == 0)
                await leased.ReleaseAsync(grant).ConfigureAwait(false);
        }
    }

    private Task<T> RepeatAsync<T>(Func<Task<T>> step, TimeSpan patience) => JobStep.RepeatAsync(step, patience, clock, _signals.ToldToEnd);

    /// <summary>
    /// Determines the result if this host didn't run the occurrence. It isn't an error if another host is running it or might have completed it.
    /// </summary>
    private async Task<int> AfterWaitAsync()
    {
        var status = await backend.Jobs.ReadAsync(Name, CancellationToken.None).ConfigureAwait(false);
        if (status.LastStarted == Due || status.LastCompleted >= Due)
            return Skip(status.OutcomeOf(Due) ?? JobOutcome.Busy, status, mayBeMissed: status.LastCompleted > Due);
        throw status.LastStarted > Due
            ? new FailedException(ExitCodes.Conflict, "conflict", $"job '{Name}' was not completed for {job.Occurrence}, and a later occurrence has started.")
            : Conflicts.Of(request.Lock);
    }

    private int Skip(JobOutcome outcome, JobStatus? status, bool mayBeMissed = false)
    {
        var clash = JobClash.Find(Name, job, status);
        var warning = clash is null ? null : $"job '{Name}' did not run this command for {job.Occurrence}. {clash.Sentence}";
        if (clash is { IsOtherJob: true })
            throw new FailedException(ExitCodes.Conflict, "conflict", warning!);
        if (warning is not null)
            Warn(warning);

        var (why, sentence) = outcome switch
        {
            JobOutcome.AlreadyCompleted => ("already-completed", "it is complete"),
            JobOutcome.Superseded => ("superseded", "a later occurrence has started"),
            JobOutcome.Busy => ("busy", "another host is running it"),

            // Report the failure here, because a host that crashed couldn't report it.
            _ => throw new FailedException(ExitCodes.GivenUp, "given-up", string.Create(
                CultureInfo.InvariantCulture,
                $"job '{Name}' has no attempts left for {job.Occurrence}: every attempt failed or was interrupted (--attempts {job.MaxAttempts}).")),
        };
        report.Event(new RunEvent("skipped", Name.Value, Token: null, Why: why), static () => RunJson.Default.RunEvent);

        // Cron sends an email for any output, so a normal skip is reported only on a terminal.
        if (mayBeMissed || !Console.IsErrorRedirected)
            report.Note($"job '{Name}' is skipped for {job.Occurrence}, because {sentence}.");
        return ExitCodes.Done;
    }

    private void Warn(string sentence)
    {
        report.Event(new RunEvent("clash", Name.Value, Token: null, Warning: sentence), static () => RunJson.Default.RunEvent);
        report.Note(sentence);
    }
}
