namespace RedisLocking.Cli.Doctor;

/// <summary>
/// Lists the Redis commands that a feature needs, with sample arguments for checking whether the ACL allows them. A test verifies that the commands match
/// docs/operations/redis.md.
/// </summary>
/// <param name="Purpose">The feature that doesn't work without the commands.</param>
/// <param name="Commands">The comma-separated commands. KEY, CHANNEL and PATTERN are placeholders for names in the sandbox.</param>
internal sealed record Permissions(string Purpose, string Commands)
{
    // Redis checks the argument count before the permission, and the argument values after it. An argument can therefore be invalid, but not missing.
    public static IReadOnlyList<Permissions> All { get; } =
    [
        new(
            "all locks",
            "eval return 1 KEY, evalsha 0 1 KEY, set KEY 0 xx, append KEY 0, pexpire KEY 0, del KEY, exists KEY, get KEY, mget KEY, pttl KEY, type KEY, "
            + "zadd KEY xx 0 0, zpopmin KEY, zrange KEY 0 0, zrank KEY 0, zrem KEY 0, zrevrange KEY 0 0, zscore KEY 0") { IsEssential = true },
        new("the role and the clock of the server", "info server, time"),
        new("messages to waiters", "subscribe CHANNEL, unsubscribe CHANNEL, publish CHANNEL 0, pubsub numsub"),
        new("readers, semaphores and AllOf", "zcard KEY, zremrangebyscore KEY 0 0"),
        new("administration", "scan 0 match PATTERN count 1, zcard KEY, zcount KEY 0 0, zrangebyscore KEY 0 0"),
        new("elections and idempotent responses", "hget KEY 0, hmget KEY 0, hmset KEY 0 0 0"),
        new("ReplicaAcks", "wait 0 1") { NeedsReplicas = true },
        new(
            "versioned values",
            "hget KEY 0, hmget KEY 0, hset KEY 0 0 0, zcard KEY, zrangebyscore KEY 0 0, scan 0 match PATTERN count 1, zlexcount KEY - +, zrangebylex KEY - +, "
            + "rpush KEY 0, lindex KEY 0, llen KEY, lrange KEY 0 0, ltrim KEY 0 0, lpop KEY, xadd KEY 0-0 0 0, xdel KEY 0, xrange KEY - +, "
            + "unlink KEY, publish CHANNEL 0") { IsForStore = true },
    ];

    /// <summary>Gets a value indicating whether every lock requires the commands.</summary>
    public bool IsEssential { get; init; }

    /// <summary>Gets a value indicating whether the commands use the prefix of the versioned store instead of the prefix of the locks.</summary>
    public bool IsForStore { get; init; }

    /// <summary>Gets a value indicating whether only a primary with replicas needs the commands.</summary>
    public bool NeedsReplicas { get; init; }

    /// <summary>Gets each command as its name followed by its arguments.</summary>
    public IEnumerable<string[]> TestCommands => Commands.Split(", ").Select(command => command.Split(' '));
}
