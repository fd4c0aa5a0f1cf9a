using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>Marks the replacement that routing gets for an endpoint with an attribute.</summary>
internal sealed class GuardedEndpoint
{
    /// <summary>Only the replacement begins a transaction, so a fenced endpoint that routing did not choose would run without one.</summary>
    public static void ThrowIfFenceIsOff(Endpoint endpoint)
    {
        if (endpoint.Metadata.GetMetadata<IFencedWork>() is not null && endpoint.Metadata.GetMetadata<GuardedEndpoint>() is null)
            throw new InvalidOperationException($"The endpoint '{endpoint.DisplayName}' is [Fenced], which works only if routing has chosen it. Map it, instead of calling SetEndpoint.");
    }
}
