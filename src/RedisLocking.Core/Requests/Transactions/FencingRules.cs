namespace RedisLocking.Core.Requests.Transactions;

/// <summary>
/// Defines the requirements for fenced endpoints and messages. Each error string starts in lowercase, because it's appended to a prefix that identifies
/// the endpoint or message.
/// </summary>
internal static class FencingRules
{
    public const string MultipleDatabasesError =
        "it has two different [Fenced] attributes, but a transaction cannot span two databases; remove one of the attributes";

    public const string ProceedPolicyError =
        "it is [Fenced], but with WhenUnavailable.Proceed it would write without a guard; use a policy that rejects requests during an outage";

    public const string MultipleHoldersError =
        "it is [Fenced], but readers and the holders of a semaphore would reject each other's fencing tokens; use a mutex or a write lock";

    /// <summary>
    /// Determines whether the lock can guard a transaction, which means that the database checks its fencing token. The lock must have one holder at a
    /// time, because only then does a newer token prove that the previous holder has lost the lock.
    /// </summary>
    public static bool CanGuard(this LockPolicy policy) => policy.Permits <= 1 && policy.Mode != LockMode.Read;
}
