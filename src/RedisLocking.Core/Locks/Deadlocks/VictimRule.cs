namespace RedisLocking.Core.Locks.Deadlocks;

/// <summary>
/// Specifies how the provider of a wait chooses the victim, which is the wait that is aborted to break a deadlock. If the waits in a cycle
/// have different rules, the victim is a wait whose rule is declared last here.
/// </summary>
internal enum VictimRule
{
    /// <summary>
    /// The rule of the second release of version 0.1.0, which aborts a wait immediately if it's the youngest in a cycle, and never otherwise.
    /// </summary>
    Youngest,

    /// <summary>The victim is aborted as late as possible, so that the cycle has time to resolve without intervention.</summary>
    Late,

    /// <summary>See <see cref="DeadlockOptions.QuickVictim"/>.</summary>
    Quick,
}
