namespace RedisLocking;

/// <summary>Specifies the action to take when a request violates a rule in <see cref="DeadlockOptions"/>.</summary>
public enum LockRuleAction
{
    /// <summary>The request continues.</summary>
    Allow,

    /// <summary>The request continues. If it has a nonzero wait, the provider logs a warning.</summary>
    Log,

    /// <summary>The request throws an exception immediately without acquiring a lock.</summary>
    Refuse,
}
