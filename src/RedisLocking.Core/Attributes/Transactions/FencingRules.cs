namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>What endpoints and messages need to be fenced. A mistake is the part of a sentence after a colon.</summary>
internal static class FencingRules
{
    public const string TwoDatabases = "it has two different [Fenced], but one transaction cannot commit in two databases; remove one of them";

    public const string Proceeds = "it is [Fenced], but with WhenUnavailable.Proceed it would write without a guard; choose a policy that rejects";

    public const string ManyHolders = "it is [Fenced], but readers and the holders of a semaphore would refuse each other's tokens; take a mutex or the writer's lock";

    /// <summary>Whether the lock has one holder at a time. Only then does a later token mean that an earlier holder has lost it.</summary>
    public static bool CanGuard(this LockPolicy policy) => policy.Permits <= 1 && policy.Mode != LockMode.Read;
}
