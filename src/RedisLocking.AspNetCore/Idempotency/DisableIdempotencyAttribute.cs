namespace RedisLocking;

/// <summary>
/// Specifies that an endpoint ignores the <c>Idempotency-Key</c> header, even if its route group, controller, or base class has an
/// <see cref="IdempotentAttribute"/>. If an endpoint has multiple attributes and conventions, the last one applies.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class DisableIdempotencyAttribute : Attribute;
