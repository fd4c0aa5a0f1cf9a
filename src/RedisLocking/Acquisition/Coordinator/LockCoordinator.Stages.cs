using System.Diagnostics;
using RedisLocking.Waiting;

namespace RedisLocking.Acquisition;

/// <summary>Contains the coordinator's stage and waiters, and the assertions that validate stage transitions.</summary>
/// <remarks>
/// <para>
/// A <em>lock entry</em> is one acquisition of the lock in Redis, which consecutive leases in this process can share. The <em>gate</em> is the in-process
/// lock that guards the coordinator. A <em>transition</em> changes the state under the gate, and returns a <em>step</em>, which performs the I/O after the
/// gate is released.
/// </para>
/// <code>
///                acquired                   released, with a local waiter
///   Attempting ──────────► Held ─► Releasing ────────────► Attempting or Waiting
///       │ conflict         ▲  ▲ │      │ no local waiter
///       ▼        acquired  │  │ └ next local waiter, without a round trip
///     Waiting ─────────────┘  │        ▼
///     (queued in Redis)       │     Removed
///                       FetchingTokens (for more local waiters)
///
///   If replicas must acknowledge an acquisition:
///                               enough replicas acknowledge
///   acquired ──► Acknowledging ────────────────────────────► Held
///                     │ too few replicas, and no caller can wait for them
///                     └──► Releasing (Removed for an upgrade, which reverts to the reader)
/// </code>
/// <para>
/// <see cref="Stage.Acknowledging"/> is part of the call that acquired the lock. Callers that join or time out in the meantime share its outcome, and
/// canceled callers leave. If the entry's TTL expires before the acknowledgment, the attempt fails. After a failed attempt, callers that have time
/// left continue in <see cref="Stage.Waiting"/>.
/// </para>
/// </remarks>
internal partial class LockCoordinator
{
    // Tests turn on this switch, so that the assertions run against the shipped build. If it's off, the JIT compiler removes them.
    private static readonly bool AssertsEnabled = AppContext.TryGetSwitch("RedisLocking.Asserts", out var isOn) && isOn;

    private Stage _stage = Stage.Attempting;
    private WaiterList _waiters;

    protected enum Stage : byte
    {
        /// <summary>The initial stage, in which the coordinator tries to acquire the lock without joining the queue in Redis.</summary>
        Attempting,

        /// <summary>The coordinator is joining the queue in Redis or waiting in it, or it's polling during an outage.</summary>
        Waiting,

        /// <summary>Redis has granted the lock, and the coordinator is waiting for replicas to acknowledge that.</summary>
        Acknowledging,

        /// <summary>A lease has the lock entry.</summary>
        Held,

        /// <summary>No lease has the lock entry, and the next waiter needs a fencing token or a confirmation from Redis.</summary>
        FetchingTokens,

        /// <summary>The lock entry is being released in Redis.</summary>
        Releasing,

        /// <summary>The final stage, in which the coordinator is no longer in the lock table.</summary>
        Removed,
    }

    protected Stage CurrentStage => _stage;

    protected virtual ref WaiterList Waiters
    {
        get
        {
            AssertGate();
            return ref _waiters;
        }
    }

    private static bool IsValidTransition(Stage from, Stage to) => (from, to) switch
    {
        (Stage.Removed, _) => false,
        (_, Stage.Waiting or Stage.Removed) => true,
        (_, Stage.Attempting) => from is not (Stage.Waiting or Stage.Acknowledging),
        (_, Stage.Acknowledging) => from is Stage.Attempting or Stage.Waiting,
        (_, Stage.FetchingTokens) => from is Stage.Held,
        (_, Stage.Held or Stage.Releasing) => from is not Stage.Releasing,
        _ => false,
    };

    protected void MoveTo_NeedsGate(Stage next)
    {
        AssertGate();
        if (AssertsEnabled && !IsValidTransition(_stage, next))
            throw new UnreachableException($"The coordinator of lock '{Name}' must not move from {_stage} to {next}.");
        _stage = next;
    }

    private void AssertGate(bool isHeld = true)
    {
        if (AssertsEnabled && _stripe.Gate.IsHeldByCurrentThread != isHeld)
            throw new UnreachableException(isHeld ? "A transition must run under the gate." : "A step must not run under the gate.");
    }
}
