namespace RedisLocking.Connections;

/// <summary>The exception that is thrown if the Sentinels report no usable primary. No command was sent, and the next attempt might succeed.</summary>
internal sealed class NoPrimaryException(string message) : Exception(message);
