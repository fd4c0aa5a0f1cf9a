namespace RedisLocking.Cli.Doctor;

/// <summary>Checks the replicas of a primary, and that the primary stops accepting writes when it's isolated from them.</summary>
internal static class ReplicationCheck
{
    public const string TooFewReplicasAdvice = "Start the missing replicas, or lower min-replicas-to-write.";

    private const string AsyncReplicationNote = "A failover can lose the most recent acquisitions, unless you use ReplicaAcks.";

    public static Verdict Check(Node primary, bool isCluster)
    {
        if (primary.ReplicaCount is not { } count)
        {
            return Verdict.Unknown(
                "INFO does not report whether there are replicas.",
                $"Look it up in the settings of your server or service. {AsyncReplicationNote}");
        }

        var replicas = $"The primary has {Sentence.FormatCount(count, "replica", "replicas")}";
        var required = GetRequiredReplicas(primary);
        if (required > count)
            return Verdict.Failed($"{replicas}, but min-replicas-to-write is {required}. It rejects all writes.", TooFewReplicasAdvice);
        if (count == 0)
            return Verdict.Ok("No replica is connected. Locks are unavailable while the server is down.");
        if (primary.Replicas.Any(replica => replica.GetValueOrDefault("state", "online") != "online"))
        {
            return Verdict.Warning(
                $"{replicas}, but not all of them are synchronized.", "Run doctor again later. If the warning persists, check the log of the replica.");
        }

        // A primary in Redis Cluster stops accepting writes automatically when it can't reach the other nodes.
        if (isCluster)
            return Verdict.Ok($"{replicas}. {AsyncReplicationNote}");

        // INFO has this field only if min-replicas-to-write and min-replicas-max-lag are both in effect. It therefore shows that replicas are required
        // even if CONFIG is unavailable.
        if (required > 0 || primary.Info.ContainsKey("min_slaves_good_slaves"))
            return Verdict.Ok($"{replicas}, and min-replicas-to-write is set. {AsyncReplicationNote}");
        return required is null
            ? Verdict.Unknown(
                $"{replicas}, but CONFIG does not report min-replicas-to-write.",
                "Look it up in the settings of your server or service. With 0, an isolated primary continues to grant locks after a failover.")
            : Verdict.Warning(
                $"{replicas}, but requires none. If it is isolated, it continues to grant locks after a failover.",
                "Set min-replicas-to-write to 1, with min-replicas-max-lag above 0. Run two replicas, so that one remains after a failover.");
    }

    // A maximum lag of 0 disables the requirement.
    private static long? GetRequiredReplicas(Node primary) =>
        primary.Settings.GetValueOrDefault("min-replicas-max-lag") == "0" ? 0 : Node.ParseNumber(primary.Settings.GetValueOrDefault("min-replicas-to-write"));
}
