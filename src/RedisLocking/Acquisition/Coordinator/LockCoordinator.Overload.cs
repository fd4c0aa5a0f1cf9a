using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Acquisition;

/// <summary>
/// Contains the rules for a process that is too busy to read its replies in time (see <see cref="Availability.OverloadPolicy"/>). An overdue request
/// then stays in the queue after a timeout, so the coordinator polls for it as during an outage, and the next reply determines its outcome.
/// </summary>
/// <remarks>
/// A <em>request</em> is a waiter for <c>[Locked]</c> or <c>[Idempotent]</c>. A waiter is <em>overdue</em> if it has no time left and waits only for the
/// result of a pending call. Methods that end in <c>_NeedsGate</c> run under an in-process lock (the <em>gate</em>).
/// </remarks>
internal partial class LockCoordinator : IDeadlineExtender
{
    private bool HasMissedDeadline => _outage?.MissedDeadline is not null;

    public TimeSpan? ExtendDeadline(TimeSpan originalDeadline)
    {
        lock (_stripe.Gate)
        {
            var canExtend = _stage is Stage.Attempting or Stage.Waiting
                && _kind.CanWaitOutOverload(OutageDuration)
                && HasWaiter_NeedsGate(static waiter => waiter.IsRequest)
                && !HasWaiter_NeedsGate(MustCompleteDespiteOverload);
            if (!canExtend)
                return null;

            RecordMissedDeadline_NeedsGate(originalDeadline);
            return Now + _kind.Store.OperationDeadline;
        }
    }

    /// <summary>Returns a predicate for the waiters that don't wait for another call.</summary>
    /// <param name="failure">The failure of the call that has just completed, or null if it found the lock held.</param>
    public Func<Waiter, bool> SelectOverdue_NeedsGate(StoreFailure? failure)
    {
        if (IsOverload_NeedsGate(failure))
            return MustCompleteDespiteOverload;

        // A reply that is handled after its deadline is too old to prove a conflict for a caller whose wait lasted beyond that deadline.
        if (failure is null && _outage?.MissedDeadline is { } missedDeadline)
            return SelectOverdueBy(missedDeadline);
        return static waiter => waiter.IsLastAttempt;
    }

    /// <summary>Returns whether a matching waiter might depend on the calls of this coordinator.</summary>
    protected virtual bool HasWaiter_NeedsGate(Func<Waiter, bool> predicate) => Waiters.Any(predicate);

    private static Func<Waiter, bool> SelectOverdueBy(TimeSpan time) => waiter => waiter.WasOverdueAt(time);

    /// <summary>Records a reply that found the lock held, if it has waited for a thread until after the deadline of its call.</summary>
    private void RecordIfLate_NeedsGate(TimeSpan sentAt)
    {
        var deadline = sentAt + _kind.Store.OperationDeadline;
        if (Now > deadline)
            RecordMissedDeadline_NeedsGate(deadline);
    }

    private void RecordMissedDeadline_NeedsGate(TimeSpan deadline)
    {
        _outage ??= new Outage(Now, Failure: null);
        _outage.MissedDeadline ??= deadline;
    }

    private bool MustCompleteDespiteOverload(Waiter waiter) => waiter.IsRequest ? waiter.WasOverdueAt(Now - _kind.MaxOutage) : waiter.IsLastAttempt;

    private bool IsOverload_NeedsGate(StoreFailure? failure) => failure is { MayBeLocal: true } && _kind.CanWaitOutOverload(OutageDuration);
}
