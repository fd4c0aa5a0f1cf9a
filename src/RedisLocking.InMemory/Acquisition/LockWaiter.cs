using RedisLocking.Core.Locks;

namespace RedisLocking.Acquisition;

/// <summary>
/// Represents a caller in the queue of a lock. Only the code that removes it from the queue, under the table's gate, completes its wait. If
/// an acquisition, a timeout and a cancellation race, exactly one of them takes effect.
/// </summary>
internal sealed class LockWaiter
{
    private readonly TaskCompletionSource<LockAttempt> _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly LinkedListNode<LockWaiter> _node;

    public LockWaiter(LockName name, LockRequest request, LeaseTerms terms)
    {
        Name = name;
        Request = request;
        Terms = terms;
        _node = new LinkedListNode<LockWaiter>(this);
    }

    /// <summary>Creates a waiter for a reader that wants to become the writer.</summary>
    public LockWaiter(InMemoryReadWriteLease leaseToUpgrade)
        : this(leaseToUpgrade.Name, LockRequest.Write, leaseToUpgrade.Terms)
        => LeaseToUpgrade = leaseToUpgrade;

    public LockName Name { get; }

    public LockRequest Request { get; }

    public LeaseTerms Terms { get; }

    /// <summary>Gets the read lease to upgrade, or null if this waiter isn't an upgrade.</summary>
    public InMemoryReadWriteLease? LeaseToUpgrade { get; }

    public Task<LockAttempt> Outcome => _outcome.Task;

    public bool IsQueued_NeedsGate() => _node.List is not null;

    public void Join_NeedsGate(LinkedList<LockWaiter> queue) => queue.AddLast(_node);

    public void JoinAtHead_NeedsGate(LinkedList<LockWaiter> queue) => queue.AddFirst(_node);

    /// <summary>Removes the waiter from its queue. Returns false if it has already been removed.</summary>
    public bool TryLeave_NeedsGate()
    {
        if (_node.List is not { } queue)
            return false;

        queue.Remove(_node);
        return true;
    }

    public void Complete(LockAttempt attempt) => _outcome.SetResult(attempt);

    public void Cancel(CancellationToken cancellationToken) => _outcome.SetCanceled(cancellationToken);

    public void Fail(Exception reason) => _outcome.SetException(reason);
}
