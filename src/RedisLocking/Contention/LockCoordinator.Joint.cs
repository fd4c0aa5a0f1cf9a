using RedisLocking.Core.Locks;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>Contains the members that receive the result of a single call for multiple locks.</summary>
internal partial class LockCoordinator
{
    /// <summary>Called when this lock was acquired together with others, by a call that was sent at <paramref name="sent"/>.</summary>
    public void OnGrantedWithOthers(TimeSpan sent, long token)
    {
        Step step;
        lock (_stripe.Gate)
            step = StartHold_NeedsGate(_id, sent, token, tokens: 1, how: null);
        Do(step);
    }

    /// <summary>Withdraws a waiter whose locks weren't acquired together. This doesn't indicate whether this particular lock is held.</summary>
    public void Withdraw(Waiter waiter)
    {
        Step step;
        bool waited;
        lock (_stripe.Gate)
        {
            waited = Waiters.Remove(waiter);
            step = ContinueOrForget_NeedsGate();
        }

        if (waited)
            waiter.End(LockAttempt.Conflict(holderExpiresIn: null));
        Do(step);
    }

    /// <summary>Called when the call for multiple locks has failed.</summary>
    public void OnFailure(StoreFailure failure, TimeSpan deadline)
    {
        Deadline = deadline;
        OnFailure(failure);
    }
}
