namespace RedisLocking.Core.Locks.Deadlocks;

/// <summary>
/// Specifies how a lock provider chooses the victim: the wait that is aborted to break a deadlock. If the waits in a cycle use different rules, a rule with a
/// higher enum value is preferred for the victim, so don't reorder the members.
/// </summary>
internal enum VictimRule
{
    /// <summary>The victim is aborted as late as possible, so that the cycle has time to resolve without intervention.</summary>
    Late,

    /// <summary>The victim is aborted as soon as the cycle is detected. See <see cref="DeadlockOptions.QuickVictim"/>.</summary>
    Quick,
}
