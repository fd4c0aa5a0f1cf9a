using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Timing;
using RedisLocking.Waiting;

namespace RedisLocking.Acquisition;

/// <summary>
/// Represents adjacent waiters in a <see cref="PermitQueue"/> that have the same mode and lease settings, so that any of them can use a lock entry
/// that was requested for another. Guarded by the queue's gate.
/// </summary>
/// <remarks>
/// A <em>lock entry</em> is one acquisition of the lock in Redis, which consecutive leases in this process can share. A <em>coordinator</em> makes the Redis
/// calls for one such acquisition. It's <em>idle</em> if it has acquired the lock, but still needs a fencing token or a confirmation from Redis.
/// </remarks>
internal sealed class WaiterGroup : ILocalQueue
{
    private readonly PermitQueue _queue;
    private WaiterList _waiters;

    public WaiterGroup(PermitQueue queue, LockKind kind, LeaseTerms terms)
    {
        _queue = queue;
        Kind = kind;
        Terms = terms;
        Node = new LinkedListNode<WaiterGroup>(this);
    }

    public LockKind Kind { get; }

    public LeaseTerms Terms { get; }

    public IDeadlockSearch? Deadlocks => Kind.Deadlocks;

    public int Permits => Kind.Permits;

    public LinkedListNode<WaiterGroup> Node { get; }

    public ref WaiterList Waiters => ref _waiters;

    /// <summary>Gets the group's coordinators: first the idle ones, and then the ones that have a queue entry in Redis, oldest first.</summary>
    public LinkedList<PermitCoordinator> Coordinators { get; } = [];

    /// <summary>Gets whether each waiter has a coordinator.</summary>
    public bool IsCovered => Coordinators.Count == _waiters.Count;

    /// <summary>
    /// Gets whether a waiter is known to need a lock entry, because it has no coordinator or the newest coordinator is queued in Redis. Otherwise, Redis
    /// might be about to grant an entry to every waiter, so passing a released entry to this group could leave it with one too many.
    /// </summary>
    public bool NeedsEntry => !IsCovered || Coordinators.Last!.Value.IsQueued;

    /// <summary>
    /// Gets the arrival number of the first waiter, for <see cref="PermitTokens"/>. It's 0 for writers, because no other caller
    /// acquires the lock while a writer holds it.
    /// </summary>
    public long NextArrival => Kind.AllowsMultipleHolders ? _waiters.First!.Arrival : 0;

    public LockName Name => _queue.Name;

    public TimingWheel Wheel => Kind.Host.Wheel;

    public FlowRules Rules => Kind.Host.Rules;

    public bool IsFor(LockKind kind, LeaseTerms terms) => kind.IsReader == Kind.IsReader && terms == Terms;

    public void TimeOut(Waiter waiter) => _queue.TimeOut(this, waiter);

    public void Cancel(Waiter waiter, CancellationToken cancellation)
    {
        if (_queue.TryRemove(this, waiter))
            waiter.Fail(new OperationCanceledException(cancellation));
    }

    public void OnLongWait(Waiter waiter, ExecutionContext flow) => Kind.OnLongWait(waiter, flow);

    public BlockedWait? DescribeWait(Waiter waiter) => _queue.DescribeWait(this, waiter);

    public void RecordDeadlock() => Kind.Host.Metrics.RecordDeadlock(Kind.Name);

    public void Abort(Waiter waiter, LockDeadlockException deadlock)
    {
        if (_queue.TryRemove(this, waiter))
            Kind.FailVictim(waiter, deadlock);
    }
}
