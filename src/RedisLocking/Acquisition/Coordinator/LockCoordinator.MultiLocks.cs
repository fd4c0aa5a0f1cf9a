using RedisLocking.Core.Locks;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Acquisition;

/// <summary>Contains the members that handle the result of a Redis call that tries to acquire this lock together with other locks.</summary>
internal partial class LockCoordinator
{
    /// <summary>Returns whether a caller in this process or another one is known to be queued for the lock.</summary>
    public bool IsContended_NeedsGate() => _isOtherProcessWaiting || (_stage != Stage.Attempting && Waiters.Count > 0);

    /// <summary>Returns the first step of a new coordinator whose lock is probably held. The call that joins the queue also acquires a free lock.</summary>
    public Step StartInQueue_NeedsGate() => JoinQueue_NeedsGate();

    /// <summary>Called when this lock was acquired together with others, by a call that was sent at <paramref name="sentAt"/>.</summary>
    /// <remarks>An unshared coordinator uses only the first of the tokens that the call reserved, as it does in <see cref="EstimateTokenCount"/>.</remarks>
    public void OnGrantedWithOthers(TimeSpan sentAt, long firstToken, int tokenCount)
    {
        Step step;
        lock (_stripe.Gate)
            step = HandleGrant_NeedsGate(_id, sentAt, firstToken, IsShared ? tokenCount : 1, handoffKind: null);
        Execute(step);
    }

    /// <summary>
    /// Completes a waiter with a conflict because the locks couldn't all be acquired. This particular lock might be free, so no holder TTL is reported.
    /// </summary>
    public void Withdraw(Waiter waiter)
    {
        Step step;
        bool wasWaiting;
        lock (_stripe.Gate)
        {
            wasWaiting = Waiters.Remove(waiter);
            step = ContinueOrRetire_NeedsGate();
        }

        if (wasWaiting)
            waiter.Complete(LockAttempt.Conflict(holderExpiresIn: null));
        Execute(step);
    }

    /// <summary>Called when the call for multiple locks has failed.</summary>
    public void OnFailure(StoreFailure failure, TimeSpan deadline)
    {
        Deadline = deadline;
        OnFailure(failure);
    }
}
