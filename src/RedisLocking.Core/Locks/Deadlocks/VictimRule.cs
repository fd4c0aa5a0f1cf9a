namespace RedisLocking.Core.Locks.Deadlocks;

/// <summary>How the provider of a wait chooses victims. If a cycle has several rules, its victim has the last of them.</summary>
internal enum VictimRule
{
    /// <summary>The second release: it ends a wait at once if that is the youngest of a cycle, and never otherwise.</summary>
    Youngest,

    /// <summary>A cycle gets as much time as possible to end by itself.</summary>
    Late,

    /// <summary>See <see cref="DeadlockOptions.QuickVictim"/>.</summary>
    Quick,
}
