namespace RedisLocking.EntityFrameworkCore.Configuration;

/// <summary>A mistake in the set-up of fencing. It has its own type, so that the check at the start can tell it from failures of the context.</summary>
internal sealed class FencingSetUpException(string message) : InvalidOperationException(message);
