using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>A client couldn't be created, because the connection string has no valid server, or the password file or the callback failed.</summary>
internal sealed class ClientSetupException(string message, Exception? innerException = null) : RedisException(message, innerException);
