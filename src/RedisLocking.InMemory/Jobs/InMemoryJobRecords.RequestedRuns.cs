using RedisLocking.Core.Locks.Jobs;

namespace RedisLocking.Jobs;

// Stores the extra run that an operator has requested.
internal sealed partial class InMemoryJobRecords
{
    private readonly Dictionary<LockName, StoredRun> _requestedRuns = [];

    public ValueTask<JobRunRequestOutcome> RequestRunAsync(LockName name, int requestedRunCount, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        return new(table.RunWithHolder(name, holderId =>
        {
            var stored = FindRun_NeedsGate(name, now, holderId);
            if (requestedRunCount != (stored?.Count ?? 0))
                return JobRunRequestOutcome.CountChanged;
            if (stored?.Run.State == RequestedRunState.Running)
                return JobRunRequestOutcome.Running;

            var run = new RequestedRun(RequestedRunState.Requested, now, StartedAt: null, FinishedAt: null);
            _requestedRuns[name] = new StoredRun(run, requestedRunCount, stored?.LeaseId);
            return JobRunRequestOutcome.Accepted;
        }));
    }

    public ValueTask<DateTimeOffset?> StartRequestedRunAsync(JobLease lease, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        return new(table.RunWithLease<DateTimeOffset?>(lease.Name, lease.LeaseId, isHeld =>
        {
            if (!isHeld)
                throw JobLease.CreateLostBeforeRunException(lease.Name);
            if (FindRun_NeedsGate(lease.Name, now, lease.LeaseId) is not { } stored)
                return null;
            if (stored.LeaseId == lease.LeaseId)
                return stored.Run.State == RequestedRunState.Running ? stored.Run.RequestedAt : null;
            if (stored.Run.State != RequestedRunState.Requested)
                return null;

            var run = stored.Run with { State = RequestedRunState.Running, StartedAt = now };
            _requestedRuns[lease.Name] = new StoredRun(run, stored.Count + 1, lease.LeaseId);
            return run.RequestedAt;
        }));
    }

    public ValueTask<bool> FinishRequestedRunAsync(JobLease lease, RequestedRunState result, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        return new(table.RunWithLease(lease.Name, lease.LeaseId, isHeld =>
        {
            var stored = FindRun_NeedsGate(lease.Name, now, isHeld ? lease.LeaseId : null);
            if (stored is null || stored.LeaseId != lease.LeaseId)
                return false;
            if (stored.Run.State != RequestedRunState.Running)
                return stored.Run.State == result;

            _requestedRuns[lease.Name] = stored with { Run = stored.Run with { State = result, FinishedAt = now } };
            return true;
        }));
    }

    /// <summary>Returns the last requested run with its current state, which depends on the time and on the holder of the job's mutex.</summary>
    private StoredRun? FindRun_NeedsGate(LockName name, DateTimeOffset now, string? holderId)
    {
        if (!_requestedRuns.TryGetValue(name, out var stored))
            return null;

        var state = stored.Run.State switch
        {
            RequestedRunState.Requested when now - stored.Run.RequestedAt >= JobRunRequests.Lifetime => RequestedRunState.Expired,
            RequestedRunState.Running when holderId != stored.LeaseId => RequestedRunState.Interrupted,
            var unchanged => unchanged,
        };
        return stored with { Run = stored.Run with { State = state } };
    }

    /// <summary>Represents the stored state of a job's requested runs.</summary>
    /// <param name="Run">The run that was last requested.</param>
    /// <param name="Count">The number of requested runs that have started.</param>
    /// <param name="LeaseId">The lease ID of the last one that has started.</param>
    private sealed record StoredRun(RequestedRun Run, int Count, string? LeaseId);
}
