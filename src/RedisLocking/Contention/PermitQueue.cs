using RedisLocking.Core.Locks;
using RedisLocking.Core.Threads;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>
/// The callers of this process that wait for one semaphore, or for one lock of readers and writers, in their order. It exists only
/// while there are any. This file has the waiters, <c>PermitQueue.Places.cs</c> the places that the first of them have in Redis,
/// <c>PermitQueue.Passing.cs</c> gives them the holds, and <c>PermitQueue.Ending.cs</c> ends waits without a lease.
/// </summary>
/// <remarks>
/// Neighbors that ask for the same form a <see cref="WaiterGroup"/>. A group has at most one <see cref="PermitCoordinator"/> for
/// each waiter, and whichever of them has a hold first serves its first waiter. The stripe's gate guards all of them. One
/// transition can concern several coordinators, so <c>PermitQueue.Steps.cs</c> collects their steps and runs them after the gate was released.
/// </remarks>
internal sealed partial class PermitQueue(LockTable.Stripe stripe, LockKeys keys, PermitQueue.Key key)
{
    private readonly LinkedList<WaiterGroup> _groups = [];
    private bool _isForgotten;
    private int _waiters;
    private long _arrivals;

    public LockName Name => keys.Name;

    /// <summary>Whether a <see cref="BlockedThread"/> has ever joined. It may still wait for the steps.</summary>
    public bool HadBlockedCaller { get; private set; }

    /// <summary>Adds a waiter. Run the returned step with <paramref name="coordinator"/> after releasing the gate.</summary>
    public Step Join_NeedsGate(Waiter waiter, LockKind kind, LeaseTerms terms, out LockCoordinator coordinator)
    {
        if (_groups.Last?.Value is not { } group || !group.IsFor(kind, terms))
        {
            group = new WaiterGroup(this, kind, terms);
            _groups.AddLast(group.Node);
        }

        waiter.Enter_NeedsGate(group, terms, asksOnce: false);
        waiter.Arrival = ++_arrivals;
        HadBlockedCaller |= BlockedThread.Current is not null;
        group.Waiters.Add(waiter);
        _waiters++;
        _uncovered ??= group.Node;
        if (_uncovered != group.Node || !HasRoomFor(group))
        {
            coordinator = CoordinatorFor(group);
            return Step.CountWaiter(inFront: _waiters - 1);
        }

        var added = AddPlace_NeedsGate(group, inFront: false, out var join);
        SkipCovered_NeedsGate();
        coordinator = added;
        if (!HasSteps)
            return join;
        Add_NeedsGate(added, join);
        return Step.Nothing;
    }

    /// <summary>Removes a waiter, and the coordinator that its group no longer needs. Call <see cref="Settle_NeedsGate"/> afterwards.</summary>
    private void Remove_NeedsGate(WaiterGroup group, Waiter waiter)
    {
        group.Waiters.Remove(waiter);
        _waiters--;
        Trim_NeedsGate(group);
        if (group.Waiters.Count > 0)
            return;
        if (_uncovered == group.Node)
            _uncovered = group.Node.Next;
        _groups.Remove(group.Node);
    }

    /// <summary>The end of every transition: requests the places and tokens that are missing.</summary>
    private void Settle_NeedsGate()
    {
        AddPlaces_NeedsGate();
        FetchIfNeeded_NeedsGate();
        ReplaceLostAnswer_NeedsGate();
        ForgetIfUnused_NeedsGate();
    }

    // A provider that closes waits for the queue, and so for its steps.
    private void ForgetIfUnused_NeedsGate()
    {
        if (_isForgotten || _waiters > 0 || HasSteps || _tokens.AreExpected)
            return;
        _isForgotten = true;
        stripe.Remove_NeedsGate(key);
    }

    /// <summary>Callers that name different numbers of permits, or different kinds, have their own queues, so that Redis hears of each.</summary>
    /// <param name="Name">The lock.</param>
    /// <param name="Permits">0 for readers and writers.</param>
    internal readonly record struct Key(LockName Name, int Permits)
    {
        public static Key Of(LockKind kind, LockName name) => new(name, kind.ExcludesItself ? 0 : kind.Permits);
    }
}
