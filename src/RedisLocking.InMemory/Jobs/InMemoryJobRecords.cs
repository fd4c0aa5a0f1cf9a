using System.Collections.Concurrent;
using RedisLocking.Acquisition;
using RedisLocking.Core.Locks.Jobs;

namespace RedisLocking.Jobs;

/// <summary>
/// Stores job records in memory for the lifetime of the provider. An existing record is changed only under the table's gate. The gate is the lock that guards
/// the lock table. An occurrence is one scheduled time of a job.
/// </summary>
internal sealed partial class InMemoryJobRecords(InMemoryLockTable table, TimeProvider time) : IJobRecords
{
    private readonly ConcurrentDictionary<LockName, Record> _records = new();
    private readonly ConcurrentDictionary<LockName, (JobScheduler Scheduler, DateTimeOffset Since)> _schedulers = new();

    public ValueTask<JobStatus> ReadAsync(LockName name, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return new(GetInfo(name).Status);
    }

    public ValueTask<JobStatus> RegisterAsync(LockName name, CancellationToken cancellationToken)
    {
        var record = GetRecordOrEmpty(name, time.GetUtcNow());
        var registeredStatus = record.Status with { Registered = record.Status.Now };

        // If the job already has a record, leave it unchanged.
        _records.TryAdd(name, record with { Status = registeredStatus });
        return ReadAsync(name, cancellationToken);
    }

    public ValueTask RecordSchedulerAsync(LockName name, JobScheduler scheduler, DateTimeOffset since, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        _schedulers[name] = (scheduler, since);
        return default;
    }

    public ValueTask<JobStart> BeginAsync(
        JobLease lease, DateTimeOffset occurrence, int maxAttempts, JobScheduler? scheduler, CancellationToken cancellationToken)
    {
        Occurrences.ThrowIfInvalid(occurrence, lease.Name);
        return UpdateAsync<JobStart>(lease, (record, isHeld) =>
        {
            if (!isHeld)
                throw JobLease.CreateLostBeforeRunException(lease.Name);

            var status = record.Status;
            if (status.GetFinalOutcome(occurrence) is { } finalOutcome)
                return finalOutcome;

            var isStartedByThisLease = occurrence == status.LastStarted && record.StartedToken == lease.FencingToken;
            if (isStartedByThisLease)
                return new StartedAttempt(status.Attempts);

            var attempt = occurrence == status.LastStarted ? status.Attempts + 1 : 1;
            record = record with { MaxAttempts = maxAttempts };
            if (attempt > maxAttempts && !record.IsRetryRequested)
            {
                _records[lease.Name] = record;
                return JobOutcome.GivenUp;
            }

            _records[lease.Name] = StartAttempt(record, lease, occurrence, attempt, scheduler);
            return new StartedAttempt(attempt);
        });
    }

    public ValueTask<bool> CompleteAsync(JobLease lease, DateTimeOffset occurrence, CancellationToken cancellationToken)
    {
        Occurrences.ThrowIfInvalid(occurrence, lease.Name);
        return UpdateAsync(lease, (record, isHeld) =>
        {
            var isCompletedByThisLease = occurrence == record.Status.LastCompleted && record.CompletedToken == lease.FencingToken;
            if (isCompletedByThisLease)
                return true;
            if (!isHeld)
                return false;
            if (record.Status.GetFinalOutcome(occurrence) is not null)
                throw Occurrences.CreateAlreadySettledException(occurrence, lease.Name);

            var scheduler = record.StartedToken == lease.FencingToken ? record.Status.StartedBy : null;
            var started = occurrence == record.Status.LastStarted ? record : StartAttempt(record, lease, occurrence, attempt: 1, scheduler);
            var status = started.Status with { LastCompleted = started.Status.LastStarted, LastSuccess = started.Status.Now, StartedBy = scheduler };
            var wasCanceled = occurrence == record.Status.LastStarted && record.CanceledToken == lease.FencingToken;
            if (wasCanceled)
                status = status with { Attempts = status.Attempts + 1 };

            _records[lease.Name] = new Record(status, lease.FencingToken, lease.FencingToken);
            return true;
        });
    }

    public async ValueTask CancelAsync(JobLease lease, int attempt, CancellationToken cancellationToken)
    {
        await UpdateAsync(lease, (record, _) =>
        {
            var status = record.Status;
            var isLatestAttempt = record.StartedToken == lease.FencingToken && attempt > 0 && status.Attempts == attempt;
            var isRunning = isLatestAttempt && status.LastStarted != status.LastCompleted;

            // A canceled attempt doesn't count toward the maximum number of attempts.
            if (isRunning)
                _records[lease.Name] = record with { Status = status with { Attempts = attempt - 1 }, CanceledToken = lease.FencingToken };
            return isRunning;
        }).ConfigureAwait(false);
    }

    /// <summary>Returns the names of all jobs, in no particular order.</summary>
    public IEnumerable<LockName> GetNames() => _records.Keys.Union(_schedulers.Keys);

    /// <summary>Returns a job without its holder.</summary>
    public JobInfo GetInfo(LockName name)
    {
        var now = time.GetUtcNow();
        return table.RunWithHolder(name, holderId =>
        {
            var record = GetRecordOrEmpty(name, now);
            var status = GetStatus(name, record, holderId);
            return new JobInfo(name, JobStates.GetState(status, record.MaxAttempts, record.WasStartedBy(holderId)), status, Holder: null);
        });
    }

    /// <summary>Allows the next attempt for an incomplete occurrence, regardless of the limit.</summary>
    public JobRetryOutcome Retry(LockName name, DateTimeOffset occurrence, int attempts)
    {
        var now = time.GetUtcNow();
        return table.RunWithHolder(name, holderId =>
        {
            var record = GetRecordOrEmpty(name, now);
            if (occurrence == record.Status.LastCompleted)
                return JobRetryOutcome.AlreadyCompleted;
            if (occurrence < record.Status.LastStarted)
                return JobRetryOutcome.Superseded;
            if (occurrence != record.Status.LastStarted)
                return JobRetryOutcome.NotStarted;
            if (record.WasStartedBy(holderId))
                return JobRetryOutcome.Running;
            if (attempts != record.Status.Attempts)
                return JobRetryOutcome.AttemptsChanged;

            _records[name] = record with { AllowedAttempt = attempts + 1 };
            return JobRetryOutcome.Accepted;
        });
    }

    private JobStatus GetStatus(LockName name, Record record, string? holderId)
    {
        var stored = FindRun_NeedsGate(name, record.Status.Now, holderId);
        var status = record.Status with
        {
            IsRetryRequested = record.IsRetryRequested,
            LastRequestedRun = stored?.Run,
            RequestedRunCount = stored?.Count ?? 0,
        };
        if (_schedulers.TryGetValue(name, out var lastScheduler))
            status = status with { Scheduler = lastScheduler.Scheduler, ScheduledSince = lastScheduler.Since };
        return status;
    }

    private static Record StartAttempt(Record record, JobLease lease, DateTimeOffset occurrence, int attempt, JobScheduler? scheduler)
    {
        if (occurrence - record.Status.Now > Occurrences.MaxAhead)
            throw Occurrences.CreateTooFarAheadException(occurrence, lease.Name, record.Status.Now);

        return record with
        {
            Status = record.Status with { LastStarted = occurrence.ToUniversalTime(), Attempts = attempt, StartedBy = scheduler },
            StartedToken = lease.FencingToken,
            StartedLeaseId = lease.LeaseId,
            AllowedAttempt = occurrence == record.Status.LastStarted ? record.AllowedAttempt : null,
        };
    }

    // Calls change under the table's gate, with the current record and a value that indicates whether the lease still holds its lock.
    private ValueTask<T> UpdateAsync<T>(JobLease lease, Func<Record, bool, T> change)
    {
        var now = time.GetUtcNow();
        return new(table.RunWithLease(lease.Name, lease.LeaseId, isHeld => change(GetRecordOrEmpty(lease.Name, now), isHeld)));
    }

    private Record GetRecordOrEmpty(LockName name, DateTimeOffset now) => _records.TryGetValue(name, out var record)
        ? record with { Status = record.Status with { Now = now } }
        : new Record(new JobStatus(now, LastStarted: null, Attempts: 0, LastCompleted: null, LastSuccess: null), StartedToken: null, CompletedToken: null);

    /// <summary>Represents the stored state of a job.</summary>
    /// <param name="Status">The progress.</param>
    /// <param name="StartedToken">The fencing token of the last attempt.</param>
    /// <param name="CompletedToken">The fencing token of the last attempt that was completed.</param>
    private sealed record Record(JobStatus Status, FencingToken? StartedToken, FencingToken? CompletedToken)
    {
        /// <summary>Gets the lease ID of the last attempt, if the occurrence is incomplete.</summary>
        public string? StartedLeaseId { get; init; }

        /// <summary>Gets the fencing token of the last attempt that was canceled, and subtracted from the number of attempts.</summary>
        public FencingToken? CanceledToken { get; init; }

        /// <summary>Gets the limit of the last caller that started an attempt or had none left.</summary>
        public int? MaxAttempts { get; init; }

        /// <summary>Gets the attempt number that an operator has allowed for the incomplete occurrence.</summary>
        public int? AllowedAttempt { get; init; }

        public bool IsRetryRequested => Status.Attempts < AllowedAttempt;

        public bool WasStartedBy(string? leaseId) => leaseId is not null && leaseId == StartedLeaseId;
    }
}
