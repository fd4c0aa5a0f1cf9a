using RedisLocking.Cli.Backends;
using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;

namespace RedisLocking.Cli.Redis;

/// <summary>Converts the library's lock information to the format of the lock service.</summary>
internal static class ViewMapper
{
    public static LockView MapLock(LockInfo info) => new(
        info.Name.Value,
        info.Type switch { LockType.ReadWrite => "readWrite", LockType.Semaphore => "semaphore", LockType.Election => "election", _ => "mutex" },
        [.. info.Holders.Select(MapHolder)],
        info.HolderCount,
        info.Waiters,
        info.Permits);

    public static WaitView MapWait(LockWait wait) => new(
        wait.Name.Value,
        [.. wait.Holds.Select(name => name.Value)],
        wait.Owner,
        wait.Machine,
        wait.ProcessId,
        wait.Waited.TotalSeconds,
        [.. wait.Holders.Select(MapHolder)]);

    public static JobView MapJob(JobInfo job) => new(
        job.Name.Value,
        JobStates.Format(job.State),
        job.Schedule,
        job.Status.LastStarted,
        job.Status.Attempts,
        job.Status.LastSuccess,
        job.Holder is null ? null : MapHolder(job.Holder),
        OverdueJobs.IsOverdue(job))
    {
        LastRequestedRun = job.Status.LastRequestedRun is { } run ? new(JobStates.Format(run.State), run.RequestedAt, run.StartedAt, run.FinishedAt) : null,
    };

    public static HolderView MapHolder(LockHolder holder) => new(
        holder.LeaseId,
        holder.Owner,
        holder.Machine,
        holder.ProcessId,
        holder.IsDetached,
        holder.Mode switch { LockMode.Read => "read", LockMode.Write => "write", _ => null },
        holder.Since,
        holder.ExpiresIn?.TotalSeconds);
}
