namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>The policy that was passed to <c>RequireLock</c> for this lock. It replaces a named policy.</summary>
internal sealed record InlinePolicy(LockedAttribute Locked, LockPolicy Policy);
