namespace RedisLocking;

/// <summary>What happens to a request that breaks a rule of <see cref="DeadlockOptions"/>.</summary>
public enum LockRuleAction
{
    /// <summary>The request continues.</summary>
    Allow,

    /// <summary>The request continues. If it is willing to wait, the provider logs a warning.</summary>
    Log,

    /// <summary>The request throws at once and takes no lock.</summary>
    Refuse,
}
