namespace RedisLocking.EntityFrameworkCore.Configuration;

/// <summary>
/// Represents a configuration error in fencing. It's a separate type so that the startup checks can distinguish it from other failures of the context.
/// </summary>
internal sealed class FencingSetUpException(string message) : InvalidOperationException(message);
