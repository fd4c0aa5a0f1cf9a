namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>Marks the replacement that routing gets for an endpoint with an attribute.</summary>
internal sealed class GuardedEndpoint;
