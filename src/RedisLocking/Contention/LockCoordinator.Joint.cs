using RedisLocking.Core.Locks;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>The part of the coordinator that takes the result of one call for several locks.</summary>
internal partial class LockCoordinator
{
    /// <summary>The lock was taken together with others, by a call that was sent at <paramref name="sent"/>.</summary>
    public void OnGrantedWithOthers(TimeSpan sent, long token)
    {
        Step step;
        lock (_stripe.Gate)
            step = StartHold_NeedsGate(_id, sent, token, tokens: 1, how: null);
        Do(step);
    }

    /// <summary>The lock was not taken together with others, because another one refused them. This says nothing about this lock.</summary>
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

    /// <summary>The call for several locks has failed.</summary>
    public void OnFailure(StoreFailure failure, TimeSpan deadline)
    {
        Deadline = deadline;
        OnFailure(failure);
    }
}
