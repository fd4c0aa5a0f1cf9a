namespace RedisLocking.Cli.Doctor;

/// <summary>Checks that a server with full memory keeps its locks. Every lock has a TTL, so the <c>volatile-</c> policies evict locks too.</summary>
internal static class Eviction
{
    private const string Cure = "Set maxmemory-policy to noeviction. If the server is also a cache, give the locks another server.";

    public static Verdict Check(Node node)
    {
        var policy = node.EvictionPolicy;
        var evicted = Node.Number(node.Info.GetValueOrDefault("evicted_keys")) > 0 ? " It has evicted keys since its start." : "";
        return (policy, node.MemoryLimit) switch
        {
            (null, _) => Verdict.Unknown("Neither INFO nor CONFIG tells the eviction policy.", "Look up maxmemory-policy in the settings of your server or service. It must be noeviction."),
            ("noeviction", _) => Verdict.Ok("The policy is noeviction."),
            (_, 0) => Verdict.Warning($"The policy is {policy}. The server reports no memory limit, but with one it would delete held locks.{evicted}", Cure),
            _ => Verdict.Failed($"The policy is {policy}. When memory is full, the server deletes held locks, and a lock can have two holders.{evicted}", Cure),
        };
    }
}
