using RedisLocking.Core.Locks.Elections;
using RedisLocking.DetachedLeases;
using RedisLocking.Leases;

namespace RedisLocking.Acquisition;

// Manages elections. The leader is the holder of the election's lock, and it proclaims (publishes) a value that observers can read. A lease's Node is in the
// list of holders only while it holds the lock. Methods with the suffix _NeedsGate require the caller to hold _gate.
internal sealed partial class InMemoryLockTable
{
    private TaskCompletionSource _leadersChanged = NewSignal();

    /// <summary>Gets the current leader, or null if there is none or it has not proclaimed a value yet.</summary>
    /// <param name="name">The election.</param>
    /// <param name="nextChange">A task that completes when the leader or value of any election changes.</param>
    /// <exception cref="LockUnavailableException">The name is held as a different lock type.</exception>
    public Proclamation? FindLeader(LockName name, out Task nextChange)
    {
        HeldLock? held;
        IHolder? holder;
        Proclamation? leader;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(InMemoryLockProvider));
            nextChange = _leadersChanged.Task;
            if (!_held.TryGetValue(name, out held))
                return null;
            ThrowIfDifferentKind(held, name, LockRequest.Leader);
            holder = held.OldestHolder;
            leader = held.Leader;
        }

        // The alarm that removes an expired lease can be late, so check the remaining time.
        return holder.ExpiresIn > TimeSpan.Zero ? leader : null;
    }

    public bool Proclaim(InMemoryLease leader, string value, Action whileLeading)
    {
        var now = _leases.ReadClock();
        lock (_gate)
        {
            if (leader.Node.List is null)
                return false;

            SetLeaderValue_NeedsGate(_held[leader.Name], value, leader.FencingToken, now);
            whileLeading();
            return true;
        }
    }

    /// <summary>Proclaims the value of a detached leadership. Returns false if it no longer exists.</summary>
    public bool Proclaim(string leaseId, string value)
    {
        var now = _leases.ReadClock();
        lock (_gate)
        {
            if (FindDetached_NeedsGate(leaseId, now) is not { } holder)
                return false;

            SetLeaderValue_NeedsGate(_held[holder.Name], value, holder.Grant.Token, now);
            return true;
        }
    }

    private void SetLeaderValue_NeedsGate(HeldLock held, string value, FencingToken token, GrantMoment now)
    {
        var previous = held.Leader;
        var since = previous?.Leader.Since ?? DateTimeOffset.UnixEpoch.AddMicroseconds(now.UnixMicroseconds);
        var revision = (previous?.Revision ?? 0) + 1;
        held.Leader = new Proclamation(new LeaderInfo(value, token, since), revision);
        SignalLeaderChange_NeedsGate();
    }

    /// <summary>Updates the leader's fencing token when the leadership is detached.</summary>
    private void DetachLeader_NeedsGate(HeldLock held, DetachedHolder holder)
    {
        if (held.Leader is not { } proclamation)
            return;

        var detachedLeader = proclamation.Leader with { FencingToken = holder.Grant.Token };
        held.Leader = proclamation with { Leader = detachedLeader };
        SignalLeaderChange_NeedsGate();
    }

    /// <summary>Clears the proclaimed value when the leader changes or resigns.</summary>
    private void ClearLeader_NeedsGate(HeldLock held)
    {
        if (held.Kind != InMemoryLockKind.Election)
            return;
        held.Leader = null;
        SignalLeaderChange_NeedsGate();
    }

    // Waiting observers continue on the thread pool, outside the gate.
    private void SignalLeaderChange_NeedsGate()
    {
        _leadersChanged.TrySetResult();
        _leadersChanged = NewSignal();
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
