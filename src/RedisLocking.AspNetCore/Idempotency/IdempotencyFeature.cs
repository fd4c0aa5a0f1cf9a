namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Indicates that the idempotency middleware ran for an idempotent endpoint.</summary>
/// <param name="Caller">The identity of the caller when the key was read, or null if no key is used.</param>
/// <param name="Response">The object that stores the response, or null if no key is used.</param>
internal sealed record IdempotencyFeature(string? Caller, PendingResponse? Response)
{
    /// <summary>The instance for requests that run as if the endpoint weren't idempotent.</summary>
    public static readonly IdempotencyFeature WithoutKey = new(Caller: null, Response: null);
}
