using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>Marks the guarded copy that routing uses in place of an endpoint that has a lock, idempotency, or fencing attribute.</summary>
internal sealed class GuardedEndpoint
{
    /// <summary>Throws if a fenced endpoint wasn't selected by routing. Only the guarded copy begins the transaction.</summary>
    public static void ThrowIfFenceIsBypassed(Endpoint endpoint)
    {
        if (endpoint.Metadata.GetMetadata<IFencedWork>() is not null && endpoint.Metadata.GetMetadata<GuardedEndpoint>() is null)
        {
            throw new InvalidOperationException(
                $"The endpoint '{endpoint.DisplayName}' is [Fenced], which requires that routing selects it. Map the endpoint instead of calling SetEndpoint.");
        }
    }
}
