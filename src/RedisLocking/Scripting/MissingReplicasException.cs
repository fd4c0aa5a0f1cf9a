namespace RedisLocking.Scripting;

/// <summary>The exception that is thrown if too few replicas acknowledged a write that changed no lock. The next attempt might succeed.</summary>
internal sealed class MissingReplicasException(string message) : Exception(message);
