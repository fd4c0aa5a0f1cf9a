using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Leases;
using RedisLocking.Waiting;
using StackExchange.Redis;

namespace RedisLocking.Acquisition;

/// <summary>
/// Contains the transitions for a held lock. The coordinator gives the lock entry to one local waiter after another, and releases the lock in Redis
/// when no local waiter can have it next.
/// </summary>
/// <remarks>
/// A <em>lock entry</em> is one acquisition of the lock in Redis, which consecutive leases in this process can share. A <em>turn</em> is the period for which
/// this process keeps the lock and passes it between local callers. A waiter is <em>overdue</em> if it has no time left and waits only for the result of a
/// pending call. Methods that end in <c>_NeedsGate</c> run under an in-process lock (the <em>gate</em>). They return any I/O as a <see cref="Step"/>, which
/// runs after the gate is released.
/// </remarks>
internal partial class LockCoordinator : ILockEntryOwner
{
    /// <summary>
    /// The result of the previous lease's release, while the entry waits for fencing tokens. It's completed when the entry gets a new lease or is
    /// released in Redis. It therefore indicates whether Redis still had the lock, and a provider that is being disposed waits for the entry.
    /// </summary>
    private TaskCompletionSource<bool>? _pendingRelease;

    /// <summary>Gets whether the previous holder is still waiting for the result of its release.</summary>
    public bool HasPendingRelease => _pendingRelease is not null;

    /// <summary>
    /// Gets how long a new entry is known to be valid. In a session, this is the session's TTL, as the remarks of <see cref="LockEntry"/> explain.
    /// </summary>
    private TimeSpan InitialTtl => Session?.Ttl ?? _terms.Ttl;

    /// <summary>Creates a lock entry and a lease for an ID that holds the lock in Redis but that this coordinator didn't acquire.</summary>
    public RedisLease Adopt(string leaseId, TimeSpan sentAt, FencingToken token)
    {
        LockEntry entry;
        RedisLease lease;
        lock (_stripe.Gate)
        {
            _id = leaseId;
            MoveTo_NeedsGate(Stage.Held);
            entry = CreateEntry(leaseId, sentAt);
            _entry = entry;
            lease = CreateLease_NeedsGate(entry, token, Now);
        }

        entry.AssignTo(lease);
        return lease;
    }

    public LockEntry? GetEntry_NeedsGate() => _entry;

    public Task<bool> PinAsync(LockEntry entry, TimeSpan ttl) => _kind.PinAsync(Keys, entry.Id, ttl);

    public Condition? GetPinCondition(LockEntry entry) => _kind.GetPinCondition(Keys, entry.Id);

    public Task<Detachment> DetachAsync(LockEntry entry, TimeSpan ttl) => _kind.DetachAsync(entry, ttl);

    /// <summary>Passes an entry whose lease was released to the next local waiter if possible, and otherwise releases it in Redis.</summary>
    /// <param name="entry">The entry of the released lease.</param>
    /// <param name="result">Receives whether the lease still held the lock.</param>
    public void Release(LockEntry entry, TaskCompletionSource<bool> result)
    {
        Step step;
        var hasPassed = false;
        lock (_stripe.Gate)
        {
            // The permit queue might have been created after this entry was acquired.
            _mayHaveBlockedCaller |= _stripe.FindQueue_NeedsGate(_kind, Name) is { MayHaveBlockedCaller: true };
            var now = Now;
            if (_entry != entry)
            {
                // The entry was lost, but its ID might still be in Redis and must be deleted.
                step = Step.Release(entry, result);
            }
            else if (!TryPass_NeedsGate(entry, now, out step))
            {
                // No local waiter can have the entry next, so release it in Redis.
                step = BeginRelease_NeedsGate(entry, result);
            }
            else if (MustDeferReleaseResult_NeedsGate())
            {
                _pendingRelease = result;
            }
            else
            {
                hasPassed = true;
            }
        }

        if (hasPassed)
            CompletePreviousRelease(entry, result);
        Execute(step);
    }

    /// <summary>
    /// Returns whether the previous holder must wait for a pending request for fencing tokens before it receives the result of its release. For a
    /// mutex, it waits whenever the next waiter has to wait for that request. For other lock types, it waits only if the last confirmation from Redis
    /// is too old (see <see cref="Turn"/>), because only a new reply can then show that the lease still held the lock.
    /// </summary>
    private bool MustDeferReleaseResult_NeedsGate() => _stage == Stage.FetchingTokens && (IsShared || !_turn.IsReleaseConfirmed);

    /// <summary>Reports a successful release to the previous holder of an entry that has passed to a local waiter.</summary>
    private void CompletePreviousRelease(LockEntry entry, TaskCompletionSource<bool> releaseResult)
    {
        Host.OnReleased(entry, wasHeld: true);
        releaseResult.SetResult(true);
    }

    private TaskCompletionSource<bool>? TakePendingRelease_NeedsGate()
    {
        var releaseResult = _pendingRelease;
        _pendingRelease = null;
        return releaseResult;
    }

    /// <summary>
    /// Called when the release has completed or failed, or continues in the background, or when another lease has replaced the entry. Subsequent
    /// calls have no effect.
    /// </summary>
    public void OnReleased(LockEntry entry) => EndTurn(entry);

    /// <summary>Ensures that the entry's ID is removed from Redis when it's unknown whether the release ran.</summary>
    public void Sweep(LockEntry entry) => _kind.RemoveReleasedIdWithRetries(Keys, entry.Id);

    public void OnLost(LockEntry entry)
    {
        // During a shutdown, the lock must remain in Redis while its holder works, so the coordinator keeps the entry until it's released. Otherwise,
        // a late message or reply about the acquisition would look like an unused grant, and the lock would be released.
        lock (_stripe.Gate)
        {
            if (entry.Loss == LossCause.Shutdown && _stage == Stage.Held)
                return;
        }

        EndTurn(entry);
    }

    /// <summary>Removes an entry that was released or lost, and requests the lock again if local callers are still waiting.</summary>
    private void EndTurn(LockEntry entry)
    {
        Step step;
        TaskCompletionSource<bool>? releaseResult;
        lock (_stripe.Gate)
        {
            if (_entry != entry)
                return;
            OnTurnEnding_NeedsGate();
            _entry = null;
            releaseResult = TakePendingRelease_NeedsGate();
            step = ContinueOrRetire_NeedsGate();
        }

        _kind.WakeChannel.Remove(entry.Id);

        // An entry that is lost between two leases has no holder to release it.
        if (releaseResult is not null)
            Execute(Step.Release(entry, releaseResult));
        Execute(step);
    }

    /// <summary>Called before the coordinator removes an entry that was released or lost.</summary>
    protected virtual void OnTurnEnding_NeedsGate()
    {
    }

    /// <summary>Creates the lock entry after Redis has granted the lock. The turn starts once any required replicas have acknowledged the grant.</summary>
    /// <param name="id">The lease ID that holds the lock.</param>
    /// <param name="sentAt">The time from which the lease's TTL is measured.</param>
    /// <param name="firstToken">The first of the consecutive fencing tokens that the call reserved.</param>
    /// <param name="tokenCount">The number of reserved tokens.</param>
    /// <param name="handoffKind">The kind of handoff, for metrics, or null if the lock was free.</param>
    private Step HandleGrant_NeedsGate(string id, TimeSpan sentAt, long firstToken, int tokenCount, string? handoffKind)
    {
        var entry = CreateEntry(id, sentAt);
        entry.IsContended = handoffKind is not null;

        // The reply might have arrived after the TTL had already expired.
        if (entry.IsInvalid)
            return FailLateGrant_NeedsGate();

        DropQueueEntry_NeedsGate();
        _entry = entry;
        _entry.Tokens = new ReservedTokens(firstToken, tokenCount);
        _tokenEstimator.StartTurn();
        _turn.OnGranted(_kind, sentAt, Now);
        _isOtherProcessWaiting = false;
        _holderExpiresAt = TimeSpan.Zero;
        if (_kind.Acks is null)
            return AcceptGrant_NeedsGate(entry, handoffKind);

        MoveTo_NeedsGate(Stage.Acknowledging);
        return Step.Acknowledge(entry, handoffKind);
    }

    private LockEntry CreateEntry(string id, TimeSpan sentAt)
    {
        var deadline = LeaseClock.GetDeadline(sentAt, InitialTtl);
        return new LockEntry(this, id, _terms, deadline) { WasGrantedLate = _kind.IsPastDeadline(sentAt) };
    }

    private Step AcceptGrant_NeedsGate(LockEntry entry, string? handoffKind)
    {
        _outage = null;
        return StartTurn_NeedsGate(entry, handoffKind);
    }

    /// <summary>Gives a newly acquired entry to the first waiter. The overdue waiters behind it receive a conflict.</summary>
    protected virtual Step StartTurn_NeedsGate(LockEntry entry, string? handoffKind)
    {
        var now = Now;
        _turn.Begin(_kind, Waiters.Count, now);
        var step = AssignToNextWaiter_NeedsGate(entry, handoffKind, now);

        // If no caller received the lock, don't report a conflict to the overdue waiters. They try again after the entry is released.
        if (step.Action != Step.StepAction.DeliverLease)
            return step;

        var overdue = TakeOverdue_NeedsGate(failure: null);
        return AddRejections_NeedsGate(step, overdue, failure: null);
    }

    /// <summary>Creates a lease for a waiter that was removed from its queue, and returns the step that delivers it.</summary>
    protected Step AssignToWaiter_NeedsGate(LockEntry entry, Waiter waiter, FencingToken token, string? handoffKind, TimeSpan now)
    {
        MoveTo_NeedsGate(Stage.Held);
        _turn.OnCallerServed();
        var lease = CreateLease_NeedsGate(entry, token, now);
        var releaseResult = TakePendingRelease_NeedsGate();
        return Step.DeliverLease(entry, lease, waiter, handoffKind, releaseResult);
    }

    private RedisLease CreateLease_NeedsGate(LockEntry entry, FencingToken token, TimeSpan now)
    {
        var leaseIndex = _tokenEstimator.CountLease();
        var lease = _kind.CreateLease(entry, token, leaseIndex);
        lease.GrantedAt = now;
        Host.IncrementUnreleased();
        return lease;
    }

    /// <summary>Starts releasing the entry in Redis. If <paramref name="releaseResult"/> is null, any pending release receives the result.</summary>
    protected Step BeginRelease_NeedsGate(LockEntry entry, TaskCompletionSource<bool>? releaseResult)
    {
        MoveTo_NeedsGate(Stage.Releasing);
        releaseResult ??= TakePendingRelease_NeedsGate();
        return Step.Release(entry, releaseResult);
    }

    /// <summary>Releases an entry that no caller in this process can use.</summary>
    private Step ReleaseUnused_NeedsGate(LockEntry entry)
    {
        // An unused upgrade to a write lock is undone with a leave call instead of a release, because its read lease remains valid.
        if (!_kind.LeavesIfUnused)
            return BeginRelease_NeedsGate(entry, releaseResult: null);

        _entry = null;
        Retire_NeedsGate();
        return Step.Leave(entry.Id);
    }
}
