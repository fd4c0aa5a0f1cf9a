using System.Diagnostics;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>The part of the coordinator that has its stage and its waiters, and asserts how they change.</summary>
/// <remarks>
/// <code>
///                granted                    released, with a local waiter
///   Attempting ──────────► Held ─► Releasing ────────────► Attempting or Asking
///       │ conflict         ▲  ▲ │      │ no local waiter
///       ▼        granted   │  │ └ next local waiter, without a round trip
///     Asking ──────────────┘  │        ▼
///     (queued in Redis)   ToppingUp   Gone
///                         (fetches tokens for more local waiters)
///
///   If replicas must acknowledge a grant:
///                              enough replicas have it
///   granted ──► Acknowledging ─────────────────────────► Held
///                     │ too few replicas: all local waiters get the failure
///                     └──► Releasing (for an upgrade, Gone: it becomes the reader again)
/// </code>
/// <para>
/// Acknowledging is a part of the call that was granted. Callers that join in the meantime, or whose wait ends, share its
/// outcome. Cancelled callers leave. If the TTL of the grant ends before the acknowledgement, the attempt has failed.
/// After a failed attempt, callers with time left go on in the stage Asking.
/// </para>
/// </remarks>
internal partial class LockCoordinator
{
    // The tests set this switch, so they check the build that is shipped. Without it, the JIT removes the checks.
    private static readonly bool Asserts = AppContext.TryGetSwitch("RedisLocking.Asserts", out var isOn) && isOn;

    private Stage _stage = Stage.Attempting;
    private WaiterList _waiters;

    protected enum Stage : byte
    {
        Attempting,
        Asking,
        Acknowledging,
        Held,
        ToppingUp,
        Releasing,
        Gone,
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

    private static bool IsLegal(Stage from, Stage to) => (from, to) switch
    {
        (Stage.Gone, _) => false,
        (_, Stage.Asking or Stage.Gone) => true,
        (_, Stage.Attempting) => from is not (Stage.Asking or Stage.Acknowledging),
        (_, Stage.Acknowledging) => from is Stage.Attempting or Stage.Asking,
        (_, Stage.ToppingUp) => from is Stage.Held,
        (_, Stage.Held or Stage.Releasing) => from is not Stage.Releasing,
        _ => false,
    };

    protected void MoveTo_NeedsGate(Stage next)
    {
        AssertGate();
        if (Asserts && !IsLegal(_stage, next))
            throw new UnreachableException($"The coordinator of lock '{Name}' must not move from {_stage} to {next}.");
        _stage = next;
    }

    private void AssertGate(bool isHeld = true)
    {
        if (Asserts && _stripe.Gate.IsHeldByCurrentThread != isHeld)
            throw new UnreachableException(isHeld ? "A transition needs the gate." : "A step must not run under the gate.");
    }
}
