using RedisLocking.Core.Locks;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Acquisition;

/// <summary>Contains the members that handle the result of a Redis call that tries to acquire this lock together with other locks.</summary>
internal partial class LockCoordinator
{
    /// <summary>Called when this lock was acquired together with others, by a call that was sent at <paramref name="sentAt"/>.</summary>
    public void OnGrantedWithOthers(TimeSpan sentAt, long token)
    {
        Step step;
        lock (_stripe.Gate)
            step = HandleGrant_NeedsGate(_id, sentAt, token, tokenCount: 1, handoffKind: null);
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
