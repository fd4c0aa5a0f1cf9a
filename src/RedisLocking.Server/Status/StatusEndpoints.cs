using System.ComponentModel.DataAnnotations;
using System.Reflection;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.AspNetCore.Http.HttpResults;
using RedisLocking.Core.Locks;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Status;

/// <summary><c>/v1/service</c>, and the endpoints for probes.</summary>
internal static class StatusEndpoints
{
    /// <summary>The tag of the checks that decide whether this replica should get requests.</summary>
    public const string Ready = "ready";

    private static readonly string Version = typeof(StatusEndpoints).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0] ?? "";

    public static void MapStatus(this IEndpointRouteBuilder routes) =>
        routes.MapGet("/service", DescribeAsync).WithName("getService").WithTags("Operators").RequireAuthorization()
            .WithSummary("Describes this service, and what the caller may do.").Produces<ServiceAnswer>().Problems();

    public static void MapProbes(this IEndpointRouteBuilder routes)
    {
        routes.MapHealthChecks("/healthz", new HealthCheckOptions { Predicate = _ => false }).DisableRateLimiting().DisableHttpMetrics();
        routes.MapHealthChecks("/readyz", new HealthCheckOptions { Predicate = check => check.Tags.Contains(Ready) }).DisableRateLimiting().DisableHttpMetrics();
    }

    private static async Task<Ok<ServiceAnswer>> DescribeAsync(HttpContext context, StoreKind store, StoreHealth health, ApiKeyRing keys, ILockProvider locks, IHostEnvironment environment)
    {
        string[] All(string type) => [.. context.User.Claims.Where(claim => claim.Type == type).Select(claim => claim.Value)];
        var answers = await health.IsAnsweringAsync(context.RequestAborted);
        var eviction = answers ? await ProviderFeatures.Of(locks).GetWarningAsync(context.RequestAborted) : null;
        var warnings = $"{eviction} {context.RequestServices.GetService<RedisMonitor>()?.Warning}".Trim();
        return TypedResults.Ok(new ServiceAnswer(
            Version, store.IsRedis ? "redis" : "memory", Environment.MachineName, new CallerAnswer(context.User.Identity?.Name ?? "", All(CallerClaims.Scope), All(CallerClaims.Prefix)), environment.IsDevelopment())
        {
            StoreAnswers = answers,
            StoreWarning = warnings.Length > 0 ? warnings : null,
            ApiKeysMistake = context.User.HasClaim(CallerClaims.Scope, Scopes.Admin) ? keys.Mistake : null,
        });
    }
}

/// <summary>The description of this service.</summary>
/// <param name="Version">Its version.</param>
/// <param name="Store"><c>redis</c>, or <c>memory</c> if only this process has the locks.</param>
/// <param name="Instance">The machine that answers.</param>
/// <param name="Caller">The caller.</param>
/// <param name="Development">Whether the service runs in Development.</param>
internal sealed record ServiceAnswer(string Version, [property: AllowedValues("redis", "memory")] string Store, string Instance, CallerAnswer Caller, bool Development)
{
    /// <summary>Whether the store would renew a lease within a second.</summary>
    public bool StoreAnswers { get; init; }

    /// <summary>Settings that endanger locks, such as a policy of Redis that evicts keys, with their cure. Null if none is known.</summary>
    public string? StoreWarning { get; init; }

    /// <summary>The mistake in the file of API keys, because of which the previous keys stay in use. Null if there is none, or if the caller is not an administrator.</summary>
    public string? ApiKeysMistake { get; init; }
}

/// <summary>The caller.</summary>
/// <param name="Name">The name of the API key, or <c>anonymous</c> if none is needed.</param>
/// <param name="Scopes">The scopes of the key: <c>lock</c>, <c>read</c>, <c>store</c>, <c>store-read</c>, <c>admin</c>.</param>
/// <param name="Prefixes">The prefixes of the locks, values and sequences that the caller may use. Empty allows all names.</param>
internal sealed record CallerAnswer(
    string Name, [property: AllowedValues(ApiKeys.Scopes.Lock, ApiKeys.Scopes.Read, ApiKeys.Scopes.Store, ApiKeys.Scopes.StoreRead, ApiKeys.Scopes.Admin)] IReadOnlyList<string> Scopes, IReadOnlyList<string> Prefixes);
