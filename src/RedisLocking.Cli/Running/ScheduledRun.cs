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
/// One run of <c>redislock run --cron</c>. All hosts wait for the lock. Each one that gets it runs the command, unless the record of the
/// job says that the occurrence is settled. So the next host takes over if the command fails or its host dies.
/// </summary>
[UnsupportedOSPlatform("windows")]
internal sealed class ScheduledRun(ILockBackend backend, RunRequest request, JobRequest job, Report report, TimeProvider clock) : IDisposable
{
    /// <summary>All hosts start at the same moment, so an outage just then would cost the occurrence. A longer one may be a wrong address.</summary>
    private static readonly TimeSpan LongestRestart = TimeSpan.FromMinutes(10);

    private readonly CommandSignals _signals = new();

    private LockName Name => request.Lock.Name;

    private DateTimeOffset Due => job.Occurrence.Due;

    private TimeSpan Wait => request.Lock.Wait < TimeSpan.Zero ? TimeSpan.MaxValue : request.Lock.Wait;

    public void Dispose() => _signals.Dispose();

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
        if (_signals.First is not null || await RepeatAsync(leased.AcquireAsync, patience).ConfigureAwait(false) is not { } grant)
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

    /// <summary>Returns null in a long outage. The wait for the lock may outlast it, and the record is checked again under the lock.</summary>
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

    /// <summary>Reads the scheduler of the last attempt before the beginning replaces it. That serves only a warning, so a failure returns null.</summary>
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

    /// <summary>A host whose clock is ahead waits for that of the store. It would otherwise supersede an occurrence that is still to come.</summary>
    private async Task UntilDueAsync(DateTimeOffset now)
    {
        if (Due - now > Occurrences.MostAhead)
            throw Occurrences.TooFarAhead(Due, Name, now);
        if (Due > now)
            await Task.Delay(Due - now, clock, _signals.ToldToEnd).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Begins an attempt, also across a short outage. Releases the lock if none begins.</summary>
    private async Task<JobStart> BeginAsync(LeasedCommand leased, GrantedLease grant)
    {
        JobStart start = default;
        try
        {
            return start = await RepeatAsync(() => backend.Jobs.BeginAsync(grant, Due, job.MaxAttempts, job.Scheduler), request.Times.Warning)
                .ConfigureAwait(false);
        }
        finally
        {
            if (start.Attempt == 0)
                await leased.ReleaseAsync(grant).ConfigureAwait(false);
        }
    }

    private Task<T> RepeatAsync<T>(Func<Task<T>> step, TimeSpan patience) => JobStep.RepeatAsync(step, patience, clock, _signals.ToldToEnd);

    /// <summary>This host has waited in vain. That is no error if another one runs the occurrence, or may have completed it.</summary>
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
            JobOutcome.Busy => ("busy", "another host runs it"),

            // A host that died could not report its failure.
            _ => throw new FailedException(ExitCodes.GivenUp, "given-up", string.Create(
                CultureInfo.InvariantCulture, $"job '{Name}' is given up for {job.Occurrence}: every attempt has failed or was interrupted (--attempts {job.MaxAttempts}).")),
        };
        report.Event(new RunEvent("skipped", Name.Value, Token: null, Why: why), static () => RunJson.Default.RunEvent);

        // Cron sends a mail for any output.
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
