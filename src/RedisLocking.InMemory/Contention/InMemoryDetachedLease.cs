using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.DetachedLeases;

namespace RedisLocking.Contention;

/// <summary>A detached lease in the lock table.</summary>
/// <param name="grant">The part of the handle that describes this lock.</param>
/// <param name="table">The table that may contain the lease.</param>
internal class InMemoryDetachedLease(DetachedGrant grant, LockTable table) : IDetachedLease
{
    public LockName Name => grant.Name;

    public string LeaseId { get; } = grant.LeaseId;

    public string? Owner => grant.Owner;

    public TimeSpan Ttl => grant.Ttl;

    public FencingToken FencingToken => grant.Token;

    protected LockTable Table => table;

    /// <summary>The lease in the table. Null if it has ended.</summary>
    public DetachedHold? FindHold() => table.FindHold(LeaseId);

    public ValueTask<TimeSpan?> CheckAsync(CancellationToken cancellationToken = default) => AskAsync(() => table.Check(LeaseId), cancellationToken);

    public ValueTask<bool> RenewAsync(CancellationToken cancellationToken = default) => AskAsync(() => table.Renew(LeaseId), cancellationToken);

    public ValueTask<bool> ReleaseAsync(CancellationToken cancellationToken = default) => AskAsync(() => table.Release(LeaseId), cancellationToken);

    public ValueTask<ILockLease> HoldAsync(CancellationToken cancellationToken = default) =>
        AskAsync<ILockLease>(() => table.Hold(LeaseId) ?? throw Ended(), cancellationToken);

    // An async method returns exceptions through its task, as the stores in Redis do.
    protected static async ValueTask<T> AskAsync<T>(Func<T> ask, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        await ValueTask.CompletedTask.ConfigureAwait(false);
        return ask();
    }

    private LockLostException Ended() =>
        new(grant.Name, $"The detached lease of lock '{grant.Name}' has ended: its TTL of {grant.Ttl} ended, it was released, or an administrator took it away. Somebody else may hold the lock now.");
}
