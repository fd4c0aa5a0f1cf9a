namespace RedisLocking.Connections;

/// <summary>Defines the phrases of exception messages that <c>redislock doctor</c> matches to identify the cause of a failure.</summary>
internal static class FailurePhrases
{
    public const string MissingPermission = "the Redis user lacks a permission";
    public const string OutOfMemory = "Redis has reached its maxmemory";
    public const string TooFewReplicas = "the primary has fewer replicas than min-replicas-to-write";
    public const string CannotPersist = "Redis cannot persist";
    public const string HoldOff = "grants nothing for another";
    public const string Unacknowledged = "replicas acknowledged it within";

    /// <summary>The text between the description of a failure and the quoted reply of the server.</summary>
    public const string ReplySeparator = "; Redis replied";
}
