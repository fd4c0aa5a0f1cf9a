namespace RedisLocking.Connections;

/// <summary>
/// The exception that is thrown if the Sentinels are unreachable or report no usable primary, if only replicas respond, or if a key scan finds no node
/// that has all keys of a hash slot. Nothing was changed, and the next attempt might succeed.
/// </summary>
internal sealed class NoPrimaryException(string message) : Exception(message);
