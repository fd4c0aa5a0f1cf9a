using RedisLocking.Leases;
using RedisLocking.Replicas;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Jobs;

/// <summary>Stores the record of a job beside its lock, in the same hash slot.</summary>
internal sealed class RedisJobRecords(ScriptRunner runner, ReplicaAcks? acks, TimeSpan operationDeadline) : IJobRecords
{
    private static readonly RedisScript Read = RedisScript.Load("Jobs/read.lua");
    private static readonly RedisScript Begin = RedisScript.Load("Jobs/begin.lua");
    private static readonly RedisScript Complete = RedisScript.Load("Jobs/complete.lua");
    private static readonly RedisScript Cancel = RedisScript.Load("Jobs/cancel.lua");
    private static readonly RedisValue MostAhead = LeaseClock.Milliseconds(Occurrences.MostAhead);
    private static readonly RedisValue Lifetime = LeaseClock.Milliseconds(JobRecords.Lifetime);

    private readonly ScriptResender _resender = new(runner, operationDeadline);

    public async ValueTask<JobStatus> ReadAsync(LockName name, CancellationToken cancellationToken)
    {
        var fields = (long?[])[.. ((RedisValue[])(await RunAsync(Read, name, [], cancellationToken).ConfigureAwait(false))!).Select(field => (long?)field)];
        return new JobStatus(
            Now: DateTimeOffset.FromUnixTimeMilliseconds(fields[4]!.Value),
            LastStarted: fields[0] is { } started ? DateTimeOffset.FromUnixTimeSeconds(started) : null,
            Attempts: (int)fields[1].GetValueOrDefault(),
            LastCompleted: fields[2] is { } completed ? DateTimeOffset.FromUnixTimeSeconds(completed) : null,
            LastSuccess: fields[3] is { } success ? DateTimeOffset.FromUnixTimeMilliseconds(success) : null);
    }

    public async ValueTask<JobStart> BeginAsync(JobLease lease, DateTimeOffset occurrence, int maxAttempts, CancellationToken cancellationToken)
    {
        var reply = await WriteAsync(Begin, lease, occurrence, [maxAttempts], cancellationToken).ConfigureAwait(false);
        return (string?)reply[0] switch
        {
            "run" => JobStart.Of((int)reply[1]),
            "completed" => JobStart.Refused(JobOutcome.AlreadyCompleted),
            "superseded" => JobStart.Refused(JobOutcome.Superseded),
            "given-up" => JobStart.Refused(JobOutcome.GivenUp),
            _ => throw lease.LostBeforeRun(),
        };
    }

    public async ValueTask<bool> CompleteAsync(JobLease lease, DateTimeOffset occurrence, CancellationToken cancellationToken)
    {
        if ((await WriteAsync(Complete, lease, occurrence, [], cancellationToken).ConfigureAwait(false))[0] != "completed")
            return false;
        if (acks is null)
            return true;

        try
        {
            // A failover would otherwise keep the lease and lose the completion. The caller repeats it on the new primary.
            await acks.WaitAsync(runner.Keys.Of(lease.Name).Lock, HoldOf(lease)).ConfigureAwait(false);
            return true;
        }
        catch (StoreFailure failure)
        {
            throw new LockUnavailableException(lease.Name, $"The completion of job '{lease.Name}' is recorded, but the replicas have not acknowledged it.", failure);
        }
    }

    public async ValueTask CancelAsync(JobLease lease, int attempt, CancellationToken cancellationToken) =>
        await RunAsync(Cancel, lease.Name, [HoldOf(lease), lease.FencingToken.Value, attempt], cancellationToken).ConfigureAwait(false);

    // Redis knows the id without the number of passes inside the process.
    private static string HoldOf(JobLease lease) =>
        lease.LeaseId.LastIndexOf('.') is var dot && dot > lease.LeaseId.LastIndexOf('/') ? lease.LeaseId[..dot] : lease.LeaseId;

    private async Task<RedisValue[]> WriteAsync(RedisScript script, JobLease lease, DateTimeOffset occurrence, RedisValue[] more, CancellationToken cancellationToken)
    {
        Occurrences.ThrowIfInvalid(occurrence, lease.Name);
        RedisValue[] arguments = [HoldOf(lease), lease.FencingToken.Value, occurrence.ToUnixTimeSeconds(), MostAhead, Lifetime, .. more];
        var reply = (RedisValue[])(await RunAsync(script, lease.Name, arguments, cancellationToken).ConfigureAwait(false))!;
        return reply[0] == "ahead" ? throw Occurrences.TooFarAhead(occurrence, lease.Name, DateTimeOffset.FromUnixTimeMilliseconds((long)reply[1])) : reply;
    }

    private async Task<RedisResult> RunAsync(RedisScript script, LockName name, RedisValue[] arguments, CancellationToken cancellationToken)
    {
        var key = runner.Keys.Of(name).Lock;
        try
        {
            return await _resender.CreateCall(script, key + ":job", key).RunAsync(arguments, cancellationToken).ConfigureAwait(false);
        }
        catch (StoreFailure failure)
        {
            throw new LockUnavailableException(name, $"The record of job '{name}' could not be read or stored: {failure.Message}.", failure);
        }
    }
}
