using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Jobs;

// Stores the extra run that an operator has requested.
internal sealed partial class RedisJobRecords
{
    private static readonly ServerScript RequestScript = ServerScript.Load("Jobs/request.lua");
    private static readonly ServerScript StartScript = ServerScript.Load("Jobs/start.lua");
    private static readonly ServerScript FinishScript = ServerScript.Load("Jobs/finish.lua");

    public async ValueTask<JobRunRequestOutcome> RequestRunAsync(LockName name, int requestedRunCount, CancellationToken cancellationToken)
    {
        RedisValue[] arguments = [requestedRunCount, LeaseClock.ToMilliseconds(JobRunRequests.Lifetime), LifetimeMilliseconds];
        var reply = await RunAsync(RequestScript, name, arguments, cancellationToken).ConfigureAwait(false);
        return (string?)reply switch
        {
            "accepted" => JobRunRequestOutcome.Accepted,
            "unknown" => JobRunRequestOutcome.UnknownJob,
            "running" => JobRunRequestOutcome.Running,
            _ => JobRunRequestOutcome.CountChanged,
        };
    }

    public async ValueTask<DateTimeOffset?> StartRequestedRunAsync(JobLease lease, CancellationToken cancellationToken)
    {
        RedisValue[] arguments = [GetEntryId(lease), lease.FencingToken.Value, LifetimeMilliseconds];
        var result = await RunAsync(StartScript, lease.Name, arguments, cancellationToken).ConfigureAwait(false);
        var reply = (RedisValue[])result!;
        if (reply[0] == "none")
            return null;
        if (reply[0] != "run")
            throw JobLease.CreateLostBeforeRunException(lease.Name);

        // A failover could otherwise keep the request but lose its start, so the run would start again.
        await WaitForReplicasAsync(lease, "start of the requested run").ConfigureAwait(false);
        return FromMilliseconds(reply[1]);
    }

    public async ValueTask<bool> FinishRequestedRunAsync(JobLease lease, RequestedRunState result, CancellationToken cancellationToken)
    {
        RedisValue[] arguments = [GetEntryId(lease), lease.FencingToken.Value, JobStates.Format(result), LifetimeMilliseconds];
        var reply = await RunAsync(FinishScript, lease.Name, arguments, cancellationToken).ConfigureAwait(false);
        return (int)reply == 1;
    }

    // A state that a later version has added is ignored, so that it can't stop the schedule.
    private static RequestedRun? ParseRequestedRun(RedisValue[] fields)
    {
        if (!Enum.TryParse<RequestedRunState>((string?)fields[StatusField.RunState], ignoreCase: true, out var state))
            return null;

        return new RequestedRun(
            state,
            FromMilliseconds(fields[StatusField.RunRequested])!.Value,
            FromMilliseconds(fields[StatusField.RunStarted]),
            FromMilliseconds(fields[StatusField.RunFinished]));
    }
}
