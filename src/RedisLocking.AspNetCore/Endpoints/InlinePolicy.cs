namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>Associates a lock with the policy that was passed to <c>RequireLock</c>. That policy is used instead of a named one.</summary>
internal sealed record InlinePolicy(LockedAttribute Locked, LockPolicy Policy);
