namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Endpoint metadata for a policy that was passed directly to <c>RequireIdempotency</c> instead of by name.</summary>
internal sealed record InlineIdempotencyPolicy(IdempotentAttribute Idempotent, IdempotencyPolicy Policy);
