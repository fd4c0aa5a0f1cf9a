namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>The policy that <c>RequireIdempotency</c> was given for this endpoint, in place of a named one.</summary>
internal sealed record InlineIdempotencyPolicy(IdempotentAttribute Idempotent, IdempotencyPolicy Policy);
