using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Acquisition;

/// <summary>
/// Contains the transitions for <see cref="RedisLockOptions.ReplicaAcks"/>. If too few replicas acknowledge an acquisition, the lock is released, so
/// that other processes don't see a conflict. Callers that have time left then wait for the replicas, as they would for an unavailable primary.
/// </summary>
internal partial class LockCoordinator
{
    private async Task AcknowledgeAsync(LockEntry entry, string? handoffKind)
    {
        StoreFailure? failure = null;
        try
        {
            await _kind.Acks!.WaitAsync(Keys.Lock, entry.Id).ConfigureAwait(false);
        }
        catch (StoreFailure error)
        {
            failure = error;
        }

        Step step;
        lock (_stripe.Gate)
            step = ApplyAcknowledgment_NeedsGate(entry, handoffKind, failure);
        Execute(step);
    }

    private Step ApplyAcknowledgment_NeedsGate(LockEntry entry, string? handoffKind, StoreFailure? failure)
    {
        // The entry might have expired while the replicas were acknowledging it.
        if (entry.IsInvalid)
            return FailLateGrant_NeedsGate();
        if (failure is null)
            return AcceptGrant_NeedsGate(entry, handoffKind);

        var isOutcomeUnknown = !failure.LacksReplicas && !failure.IsPermanent;
        if (isOutcomeUnknown)
            return FailAttempt_NeedsGate(failure);
        if (HasWaiterForOutage_NeedsGate(failure))
            return ReleaseAndKeepWaiting_NeedsGate(entry, failure);

        var release = ReleaseUnused_NeedsGate(entry);
        return FailWaiters_NeedsGate(failure, release);
    }

    private Step ReleaseAndKeepWaiting_NeedsGate(LockEntry entry, StoreFailure failure)
    {
        // Use a new ID, because a late reply for the previous one would report a lock that has been released since.
        _entry = null;
        var queueEntry = CreateQueueEntryWithNewId_NeedsGate(inFront: false);
        queueEntry.Join = JoinState.NotSent;

        // Redis doesn't have the new ID, so this step has no action.
        var outageStep = HandleOutage_NeedsGate(failure);
        return Step.Leave(entry.Id) with { RejectedWaiters = outageStep.RejectedWaiters, Failure = failure, StartsOutage = outageStep.StartsOutage };
    }

    /// <summary>Requests the lock again as soon as the replicas respond. If they don't within the timeout of a call, the outage continues.</summary>
    private async Task WaitForReplicasAsync(string id)
    {
        QueueEntry queueEntry;
        lock (_stripe.Gate)
        {
            if (!IsWaitingWithId_NeedsGate(id))
                return;
            queueEntry = _queueEntry!;
        }

        var deadline = Now + _kind.Store.OperationDeadline;
        var haveRecovered = await _kind.Acks!.WaitForReplicasAsync(Keys.Lock, deadline, queueEntry.IsCurrent).ConfigureAwait(false);
        Step step;
        lock (_stripe.Gate)
        {
            if (!IsWaitingWithId_NeedsGate(id))
                return;
            step = haveRecovered ? RetryJoin_NeedsGate() : HandleOutage_NeedsGate(OutageFailure!);
        }

        Execute(step);
    }
}
