namespace RedisLocking.Cli.Doctor;

/// <summary>
/// Checks that a server doesn't evict locks when its memory is full. Every lock has a TTL, so the <c>volatile-</c> policies also evict locks.
/// </summary>
internal static class EvictionPolicyCheck
{
    private const string Advice = "Set maxmemory-policy to noeviction. If the server is also a cache, use a separate server for the locks.";

    public static Verdict Check(Node node)
    {
        var policy = node.EvictionPolicy;
        var evicted = Node.ParseNumber(node.Info.GetValueOrDefault("evicted_keys")) > 0 ? " It has evicted keys since it started." : "";
        return (policy, node.MemoryLimit) switch
        {
            (null, _) =>
                Verdict.Unknown(
                    "Neither INFO nor CONFIG reports the eviction policy.",
                    "Look up maxmemory-policy in the settings of your server or service. It must be noeviction."),
            ("noeviction", _) => Verdict.Ok("The policy is noeviction."),
            (_, 0) => Verdict.Warning($"The policy is {policy}. The server reports no memory limit, but with one it would delete held locks.{evicted}", Advice),
            _ =>
                Verdict.Failed(
                    $"The policy is {policy}. When memory is full, the server deletes held locks, and a lock can have two holders.{evicted}", Advice),
        };
    }
}
