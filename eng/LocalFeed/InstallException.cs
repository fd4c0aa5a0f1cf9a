namespace RedisLocking.LocalFeed;

/// <summary>Represents a problem that the user can correct. Only its message is shown.</summary>
internal sealed class InstallException(string message) : Exception(message);
