using Microsoft.AspNetCore.Routing.Matching;

namespace RedisLocking.Server.Names;

/// <summary>
/// Prevents a listing from matching a request that has a <see cref="NameHeader"/>. Clients verify a name by reading the job with that name. If a proxy
/// reduces a name such as <c>/</c> to nothing, that request has the path of the listing, but must reach the endpoint that restores the name.
/// </summary>
internal sealed class NameHeaderMatcherPolicy : MatcherPolicy, IEndpointSelectorPolicy
{
    /// <summary>Endpoint metadata that marks such a listing.</summary>
    public static readonly object WithoutName = new();

    public override int Order => 0;

    public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints) => endpoints.Any(IsListing);

    public Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
    {
        if (!httpContext.Request.Headers.ContainsKey(NameHeader.Name))
            return Task.CompletedTask;

        for (var index = 0; index < candidates.Count; index++)
        {
            if (IsListing(candidates[index].Endpoint))
                candidates.SetValidity(index, value: false);
        }

        return Task.CompletedTask;
    }

    private static bool IsListing(Endpoint endpoint) => endpoint.Metadata.Contains(WithoutName);
}
