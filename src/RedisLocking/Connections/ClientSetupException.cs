using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>The exception that is thrown when a client can't be created, because the password file or the application's callback failed.</summary>
internal sealed class ClientSetupException(string message, Exception? innerException = null) : RedisException(message, innerException);
