using System.Text.Json.Serialization;
using Microsoft.Extensions.Options;
using RedisLocking.Server.Configuration;
using RedisLocking.Server.Names;

namespace RedisLocking.Server.Leases;

/// <summary>A lease, as returned to its holder.</summary>
/// <param name="Lease">The lease handle for <c>/v1/leases/</c>. It's a secret, and is included only in the response to the acquire request.</param>
/// <param name="Name">The lock.</param>
/// <param name="Owner">The owner label from the request.</param>
/// <param name="Token">The fencing token, which is greater than the tokens of all previous holders of the lock.</param>
/// <param name="ExpiresIn">The time until the lease expires unless it's renewed, in seconds.</param>
internal sealed record LeaseAnswer(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] LeaseHandle? Lease,
    string Name,
    string? Owner,
    FencingToken Token,
    double ExpiresIn)
{
    /// <summary>The value of an election's leader. It's included only in the response to a campaign.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Value { get; init; }
}

/// <summary>Creates the responses that contain a lease.</summary>
internal static class LeaseResponses
{
    public static IResult Created(HttpContext context, LeaseAnswer response)
    {
        var options = context.RequestServices.GetRequiredService<IOptions<ServiceOptions>>().Value;
        var pathBase = PublicPath.GetPrefix(context.Request, options.PathBase);
        return TypedResults.Created($"{pathBase}/v1/leases/{response.Lease!.Value}", response);
    }

    public static IResult Ok(IDetachedLease lease, TimeSpan remaining) =>
        TypedResults.Ok(new LeaseAnswer(Lease: null, lease.Name.Value, lease.Owner, lease.FencingToken, remaining.TotalSeconds));
}
