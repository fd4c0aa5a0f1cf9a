using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>
/// Endpoint metadata that marks a guarded endpoint. If an endpoint has a lock, idempotency, or fencing attribute, routing uses a copy of the endpoint
/// that enforces the attribute. Only that copy has this metadata.
/// </summary>
internal sealed class GuardedEndpoint
{
    /// <summary>Throws if a <c>[Fenced]</c> endpoint wasn't selected by routing, because it would then run without its transaction.</summary>
    public static void ThrowIfFenceIsBypassed(Endpoint endpoint)
    {
        if (endpoint.Metadata.GetMetadata<IFencedWork>() is not null && endpoint.Metadata.GetMetadata<GuardedEndpoint>() is null)
        {
            throw new InvalidOperationException(
                $"The endpoint '{endpoint.DisplayName}' is [Fenced], which requires that routing selects it. Map the endpoint instead of calling SetEndpoint.");
        }
    }
}
