namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>Defines the requirements for fenced endpoints and messages. Each error text continues a sentence after a colon.</summary>
internal static class FencingRules
{
    public const string MultipleDatabasesError = "it has two different [Fenced], but one transaction cannot commit in two databases; remove one of them";

    public const string ProceedPolicyError = "it is [Fenced], but with WhenUnavailable.Proceed it would write without a guard; choose a policy that rejects";

    public const string MultipleHoldersError =
        "it is [Fenced], but readers and the holders of a semaphore would reject each other's fencing tokens; use a mutex or a write lock";

    /// <summary>Determines whether the lock has one holder at a time. Only then does a newer token mean that the previous holder has lost the lock.</summary>
    public static bool CanGuard(this LockPolicy policy) => policy.Permits <= 1 && policy.Mode != LockMode.Read;
}
