using System.Collections.Concurrent;
using RedisLocking.Contention;
using RedisLocking.Core.Locks.Jobs;

namespace RedisLocking.Jobs;

/// <summary>Stores job records in memory for the lifetime of the provider. An existing record is changed only under the table's gate.</summary>
internal sealed class InMemoryJobRecords(LockTable table, TimeProvider time) : IJobRecords
{
    private readonly ConcurrentDictionary<LockName, Record> _records = new();
    private readonly ConcurrentDictionary<LockName, (JobScheduler Scheduler, DateTimeOffset Since)> _schedulers = new();

    public ValueTask<JobStatus> ReadAsync(LockName name, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        ObjectDisposedException.ThrowIf(table.IsClosed, typeof(InMemoryLockProvider));
        var status = Find(name, time.GetUtcNow()).Status;
        return new(_schedulers.TryGetValue(name, out var last) ? status with { Scheduler = last.Scheduler, ScheduledSince = last.Since } : status);
    }

    public ValueTask<JobStatus> RegisterAsync(LockName name, CancellationToken cancellationToken)
    {
        var record = Find(name, time.GetUtcNow());
        _records.TryAdd(name, record with { Status = record.Status with { Registered = record.Status.Now } });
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
        return UpdateAsync(lease, (record, isHeld) =>
        {
            if (!isHeld)
                throw JobLease.CreateLostBeforeRunException(lease.Name);

            var status = record.Status;
            if (status.GetFinalOutcome(occurrence) is { } settled)
                return JobStart.Rejected(settled);
            if (occurrence == status.LastStarted && record.Token == lease.FencingToken)
                return JobStart.Started(status.Attempts);

            var attempt = occurrence == status.LastStarted ? status.Attempts + 1 : 1;
            if (attempt > maxAttempts)
                return JobStart.Rejected(JobOutcome.GivenUp);
            _records[lease.Name] = StartAttempt(record, lease, occurrence, attempt, scheduler);
            return JobStart.Started(attempt);
        });
    }

    public ValueTask<bool> CompleteAsync(JobLease lease, DateTimeOffset occurrence, CancellationToken cancellationToken)
    {
        Occurrences.ThrowIfInvalid(occurrence, lease.Name);
        return UpdateAsync(lease, (record, isHeld) =>
        {
            if (occurrence == record.Status.LastCompleted && record.CompletedToken == lease.FencingToken)
                return true;
            if (!isHeld)
                return false;
            if (record.Status.GetFinalOutcome(occurrence) is not null)
                throw Occurrences.CreateAlreadySettledException(occurrence, lease.Name);

            var scheduler = record.Token == lease.FencingToken ? record.Status.StartedBy : null;
            var started = occurrence == record.Status.LastStarted ? record : StartAttempt(record, lease, occurrence, attempt: 1, scheduler);
            var status = started.Status with { LastCompleted = started.Status.LastStarted, LastSuccess = started.Status.Now, StartedBy = scheduler };
            _records[lease.Name] = new Record(status, lease.FencingToken, lease.FencingToken);
            return true;
        });
    }

    public async ValueTask CancelAsync(JobLease lease, int attempt, CancellationToken cancellationToken)
    {
        await UpdateAsync(lease, (record, _) =>
        {
            var status = record.Status;
            var isRunning = record.Token == lease.FencingToken && status.LastStarted != status.LastCompleted && attempt > 0 && status.Attempts == attempt;
            if (isRunning)
                _records[lease.Name] = record with { Status = status with { Attempts = attempt - 1 } };
            return isRunning;
        }).ConfigureAwait(false);
    }

    private static Record StartAttempt(Record record, JobLease lease, DateTimeOffset occurrence, int attempt, JobScheduler? scheduler)
    {
        if (occurrence - record.Status.Now > Occurrences.MaxAhead)
            throw Occurrences.CreateTooFarAheadException(occurrence, lease.Name, record.Status.Now);

        return record with
        {
            Status = record.Status with { LastStarted = occurrence.ToUniversalTime(), Attempts = attempt, StartedBy = scheduler },
            Token = lease.FencingToken,
        };
    }

    private ValueTask<T> UpdateAsync<T>(JobLease lease, Func<Record, bool, T> change)
    {
        var now = time.GetUtcNow();
        return new(table.RunWithLease(lease.Name, lease.LeaseId, isHeld => change(Find(lease.Name, now), isHeld)));
    }

    private Record Find(LockName name, DateTimeOffset now) => _records.TryGetValue(name, out var record)
        ? record with { Status = record.Status with { Now = now } }
        : new Record(new JobStatus(now, LastStarted: null, Attempts: 0, LastCompleted: null, LastSuccess: null), Token: null, CompletedToken: null);

    /// <param name="Status">The progress.</param>
    /// <param name="Token">The token of the last attempt.</param>
    /// <param name="CompletedToken">The token of the last attempt that was completed.</param>
    private sealed record Record(JobStatus Status, FencingToken? Token, FencingToken? CompletedToken);
}
