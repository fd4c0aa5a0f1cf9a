using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.DetachedLeases;

namespace RedisLocking.Acquisition;

/// <summary>Represents a detached lease in the lock table.</summary>
/// <param name="grant">The part of the handle that describes this lock.</param>
/// <param name="table">The table that may contain the lease.</param>
internal class InMemoryDetachedLease(DetachedGrant grant, InMemoryLockTable table) : IDetachedLease
{
    public LockName Name => grant.Name;

    public string LeaseId { get; } = grant.LeaseId;

    public string? Owner => grant.Owner;

    public TimeSpan Ttl => grant.Ttl;

    public FencingToken FencingToken => grant.Token;

    protected InMemoryLockTable Table => table;

    /// <summary>Returns the lease's entry in the table, or null if the lease no longer exists.</summary>
    public DetachedHolder? FindHolder() => table.FindDetachedHolder(LeaseId);

    public ValueTask<TimeSpan?> CheckAsync(CancellationToken cancellationToken = default) =>
        ExecuteAsync(() => table.GetRemainingTtl(LeaseId), cancellationToken);

    public ValueTask<bool> RenewAsync(CancellationToken cancellationToken = default) => ExecuteAsync(() => table.Renew(LeaseId), cancellationToken);

    public ValueTask<bool> ReleaseAsync(CancellationToken cancellationToken = default) => ExecuteAsync(() => table.Release(LeaseId), cancellationToken);

    public ValueTask<ILockLease> HoldAsync(CancellationToken cancellationToken = default) =>
        ExecuteAsync<ILockLease>(() => table.Attach(LeaseId) ?? throw CreateLostException(), cancellationToken);

    // The method is async so that exceptions are returned through the task, as they are with Redis.
    protected static async ValueTask<T> ExecuteAsync<T>(Func<T> operation, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        await ValueTask.CompletedTask.ConfigureAwait(false);
        return operation();
    }

    private LockLostException CreateLostException() => new(
        grant.Name,
        $"The detached lease on lock '{grant.Name}' is no longer valid. "
        + $"It expired (TTL: {grant.Ttl}), was released, or was revoked by an administrator. Another caller might hold the lock.");
}
