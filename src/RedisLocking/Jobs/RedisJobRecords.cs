using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Leases;
using RedisLocking.Replicas;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Jobs;

/// <summary>Stores the record of a job in the same hash slot as its lock.</summary>
/// <remarks>
/// The record tracks which <em>occurrences</em> (scheduled run times) of the job were started and completed.
/// </remarks>
internal sealed partial class RedisJobRecords(ScriptRunner runner, ReplicaAcks? acks, TimeSpan operationDeadline) : IJobRecords
{
    /// <summary>The suffix that turns the key of a job's mutex into the key of its record.</summary>
    public const string KeySuffix = ":job";

    private static readonly ServerScript ReadScript = ServerScript.Load("Jobs/read.lua");
    private static readonly ServerScript ScheduleScript = ServerScript.Load("Jobs/schedule.lua");
    private static readonly ServerScript BeginScript = ServerScript.Load("Jobs/begin.lua");
    private static readonly ServerScript CompleteScript = ServerScript.Load("Jobs/complete.lua");
    private static readonly ServerScript CancelScript = ServerScript.Load("Jobs/cancel.lua");
    private static readonly ServerScript InspectScript = ServerScript.Load("Jobs/inspect.lua");
    private static readonly ServerScript RetryScript = ServerScript.Load("Jobs/retry.lua");
    private static readonly RedisValue MaxAheadMilliseconds = LeaseClock.ToMilliseconds(Occurrences.MaxAhead);
    private static readonly RedisValue LifetimeMilliseconds = LeaseClock.ToMilliseconds(JobRecords.Lifetime);

    private readonly ScriptResender _resender = new(runner, operationDeadline);

    public ValueTask<JobStatus> ReadAsync(LockName name, CancellationToken cancellationToken) => ReadAsync(name, [], cancellationToken);

    // If it receives a lifetime, the script creates the record if it doesn't exist.
    public ValueTask<JobStatus> RegisterAsync(LockName name, CancellationToken cancellationToken) =>
        ReadAsync(name, [LifetimeMilliseconds], cancellationToken);

    public async ValueTask RecordSchedulerAsync(LockName name, JobScheduler scheduler, DateTimeOffset since, CancellationToken cancellationToken)
    {
        RedisValue[] arguments = [JobSchedulers.Format(scheduler), since.ToUnixTimeMilliseconds(), LifetimeMilliseconds];
        await RunAsync(ScheduleScript, name, arguments, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<JobStart> BeginAsync(
        JobLease lease, DateTimeOffset occurrence, int maxAttempts, JobScheduler? scheduler, CancellationToken cancellationToken)
    {
        var reply = await WriteAsync(BeginScript, lease, occurrence, [maxAttempts, JobSchedulers.Format(scheduler)], cancellationToken).ConfigureAwait(false);
        return (string?)reply[0] switch
        {
            "run" => new StartedAttempt((int)reply[1]),
            "completed" => JobOutcome.AlreadyCompleted,
            "superseded" => JobOutcome.Superseded,
            "given-up" => JobOutcome.GivenUp,
            _ => throw JobLease.CreateLostBeforeRunException(lease.Name),
        };
    }

    public async ValueTask<bool> CompleteAsync(JobLease lease, DateTimeOffset occurrence, CancellationToken cancellationToken)
    {
        var reply = await WriteAsync(CompleteScript, lease, occurrence, [], cancellationToken).ConfigureAwait(false);
        var status = reply[0];
        if (status == "settled")
            throw Occurrences.CreateAlreadySettledException(occurrence, lease.Name);
        if (status != "completed")
            return false;

        // A failover could otherwise keep the lease but lose the completion.
        await WaitForReplicasAsync(lease, "completion").ConfigureAwait(false);
        return true;
    }

    public async ValueTask CancelAsync(JobLease lease, int attempt, CancellationToken cancellationToken) =>
        await RunAsync(CancelScript, lease.Name, [GetEntryId(lease), lease.FencingToken.Value, attempt], cancellationToken).ConfigureAwait(false);

    /// <summary>Returns a job without its holder, or null if it has no record.</summary>
    public async Task<JobInfo?> FindAsync(LockName name, CancellationToken cancellationToken)
    {
        var result = await RunAsync(InspectScript, name, [], cancellationToken).ConfigureAwait(false);
        var fields = (RedisValue[])result!;
        if (fields.Length == 0)
            return null;

        var status = ParseStatus(fields);
        var isLimitCurrent = fields[StatusField.Token] == fields[StatusField.LimitToken];
        var maxAttempts = isLimitCurrent ? (int?)fields[StatusField.Limit] : null;
        var state = JobStates.GetState(status, maxAttempts, (bool)fields[StatusField.IsAttemptHoldingMutex]);
        return new JobInfo(name, state, status, Holder: null);
    }

    /// <inheritdoc cref="ILockAdministration.RetryJobAsync"/>
    public async Task<JobRetryOutcome> RetryAsync(LockName name, DateTimeOffset occurrence, int attempts, CancellationToken cancellationToken)
    {
        RedisValue[] arguments = [occurrence.ToUnixTimeSeconds(), attempts, LifetimeMilliseconds];
        var reply = await RunAsync(RetryScript, name, arguments, cancellationToken).ConfigureAwait(false);
        return (string?)reply switch
        {
            "accepted" => JobRetryOutcome.Accepted,
            "completed" => JobRetryOutcome.AlreadyCompleted,
            "superseded" => JobRetryOutcome.Superseded,
            "not-started" => JobRetryOutcome.NotStarted,
            "running" => JobRetryOutcome.Running,
            _ => JobRetryOutcome.AttemptsChanged,
        };
    }

    // If the wait fails, the caller retries its write on the new primary.
    private async Task WaitForReplicasAsync(JobLease lease, string change)
    {
        if (acks is null)
            return;

        try
        {
            await acks.WaitAsync(runner.Keys.ForLock(lease.Name).Lock, GetEntryId(lease)).ConfigureAwait(false);
        }
        catch (StoreFailure failure)
        {
            var message = $"The {change} of job '{lease.Name}' is recorded, but the replicas have not acknowledged it.";
            throw new LockUnavailableException(lease.Name, message, failure);
        }
    }

    // Returns the lease ID as Redis stores it. If the lock was passed from one caller to another within this process, the lease ID has the form
    // "<entry ID>.<pass number>", and Redis has only the entry ID. A dot before the last slash belongs to the entry ID.
    private static string GetEntryId(JobLease lease)
    {
        var dotIndex = lease.LeaseId.LastIndexOf('.');
        var hasPassSuffix = dotIndex > lease.LeaseId.LastIndexOf('/');
        return hasPassSuffix ? lease.LeaseId[..dotIndex] : lease.LeaseId;
    }

    private static DateTimeOffset? FromSeconds(RedisValue time) => time.IsNull ? null : DateTimeOffset.FromUnixTimeSeconds((long)time);

    private static DateTimeOffset? FromMilliseconds(RedisValue time) => time.IsNullOrEmpty ? null : DateTimeOffset.FromUnixTimeMilliseconds((long)time);

    private async ValueTask<JobStatus> ReadAsync(LockName name, RedisValue[] arguments, CancellationToken cancellationToken)
    {
        var result = await RunAsync(ReadScript, name, arguments, cancellationToken).ConfigureAwait(false);
        return ParseStatus((RedisValue[])result!);
    }

    private static JobStatus ParseStatus(RedisValue[] fields)
    {
        var started = fields[StatusField.Started];
        var attempts = (int?)fields[StatusField.Attempts] ?? 0;
        var isRetryCurrent = started == fields[StatusField.RetriedOccurrence] && started != fields[StatusField.Completed];

        // The Starter field identifies the scheduler that started an attempt. It refers to the latest attempt only if their fencing tokens match.
        var hasStarter = fields[StatusField.Token] == fields[StatusField.StarterToken];
        return new JobStatus(
            FromMilliseconds(fields[StatusField.Now])!.Value,
            FromSeconds(started),
            attempts,
            FromSeconds(fields[StatusField.Completed]),
            FromMilliseconds(fields[StatusField.Success]))
        {
            Registered = FromMilliseconds(fields[StatusField.Registered]),
            StartedBy = hasStarter ? JobSchedulers.Parse(fields[StatusField.Starter]) : null,
            Scheduler = JobSchedulers.Parse(fields[StatusField.Scheduler]),
            ScheduledSince = FromMilliseconds(fields[StatusField.ScheduledSince]),
            IsRetryRequested = isRetryCurrent && attempts < (int?)fields[StatusField.AllowedAttempt],
            LastRequestedRun = ParseRequestedRun(fields),
            RequestedRunCount = (int)fields[StatusField.RunCount],
        };
    }

    private async Task<RedisValue[]> WriteAsync(
        ServerScript script, JobLease lease, DateTimeOffset occurrence, RedisValue[] extraArguments, CancellationToken cancellationToken)
    {
        Occurrences.ThrowIfInvalid(occurrence, lease.Name);
        RedisValue[] arguments =
            [GetEntryId(lease), lease.FencingToken.Value, occurrence.ToUnixTimeSeconds(), MaxAheadMilliseconds, LifetimeMilliseconds, .. extraArguments];
        var result = await RunAsync(script, lease.Name, arguments, cancellationToken).ConfigureAwait(false);
        var reply = (RedisValue[])result!;
        if (reply[0] == "ahead")
            throw Occurrences.CreateTooFarAheadException(occurrence, lease.Name, DateTimeOffset.FromUnixTimeMilliseconds((long)reply[1]));
        return reply;
    }

    private async Task<RedisResult> RunAsync(ServerScript script, LockName name, RedisValue[] arguments, CancellationToken cancellationToken)
    {
        var key = runner.Keys.ForLock(name).Lock;
        try
        {
            return await _resender.CreateCall(script, key + KeySuffix, key).RunAsync(arguments, cancellationToken).ConfigureAwait(false);
        }
        catch (StoreFailure failure)
        {
            throw new LockUnavailableException(name, $"The record of job '{name}' could not be read or stored: {failure.Message}.", failure);
        }
    }

    /// <summary>Defines the indexes of the fields in the replies of <c>Jobs/read.lua</c> and <c>Jobs/inspect.lua</c>.</summary>
    private static class StatusField
    {
        public const int Started = 0;
        public const int Attempts = 1;
        public const int Completed = 2;
        public const int Success = 3;
        public const int Registered = 4;
        public const int Token = 5;
        public const int StarterToken = 6;
        public const int Starter = 7;
        public const int Scheduler = 8;
        public const int ScheduledSince = 9;
        public const int Limit = 10;
        public const int LimitToken = 11;
        public const int RetriedOccurrence = 12;
        public const int AllowedAttempt = 13;
        public const int Now = 14;
        public const int RunCount = 15;
        public const int RunState = 16;
        public const int RunRequested = 17;
        public const int RunStarted = 18;
        public const int RunFinished = 19;
        public const int IsAttemptHoldingMutex = 20;
    }
}
