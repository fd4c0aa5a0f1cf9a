using System.ComponentModel.DataAnnotations;
using System.Reflection;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.AspNetCore.Http.HttpResults;
using RedisLocking.Core.Locks;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Status;

/// <summary>Maps <c>/v1/service</c> and the health check endpoints.</summary>
internal static class StatusEndpoints
{
    /// <summary>The tag of the health checks that determine whether this service instance is ready for requests.</summary>
    public const string ReadyTag = "ready";

    // The informational version without its build metadata: 1.2.3 for 1.2.3+abcdef.
    private static readonly string Version =
        typeof(StatusEndpoints).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0] ?? "";

    public static void MapStatus(this IEndpointRouteBuilder routes) =>
        routes.MapGet("/service", DescribeAsync).WithName("getService").WithTags("Operators").RequireAuthorization()
            .WithSummary("Describes the service and the caller's permissions.").Produces<ServiceAnswer>().ProducesProblems();

    public static void MapProbes(this IEndpointRouteBuilder routes)
    {
        // The liveness probe runs no checks, so that an outage of the store doesn't restart the service.
        var liveness = new HealthCheckOptions { Predicate = _ => false };
        var readiness = new HealthCheckOptions { Predicate = check => check.Tags.Contains(ReadyTag) };
        routes.MapHealthChecks("/healthz", liveness).DisableRateLimiting().DisableHttpMetrics();
        routes.MapHealthChecks("/readyz", readiness).DisableRateLimiting().DisableHttpMetrics();
    }

    private static async Task<Ok<ServiceAnswer>> DescribeAsync(
        HttpContext context, StoreKind store, StoreHealth health, ApiKeyRing keys, ILockProvider locks, IHostEnvironment environment)
    {
        var isResponding = await health.IsRespondingAsync(context.RequestAborted);
        string? providerWarning = null;
        if (isResponding)
            providerWarning = await ProviderFeatures.From(locks).GetWarningAsync(context.RequestAborted);

        var memoryLimitWarning = context.RequestServices.GetService<RedisMonitor>()?.Warning;
        var warnings = $"{providerWarning} {memoryLimitWarning}".Trim();
        var storeName = store.IsRedis ? "redis" : "memory";
        var isAdministrator = context.User.HasClaim(CallerClaims.Scope, Scopes.Admin);
        return TypedResults.Ok(new ServiceAnswer(Version, storeName, Environment.MachineName, DescribeCaller(context), environment.IsDevelopment())
        {
            StoreAnswers = isResponding,
            StoreWarning = warnings.Length > 0 ? warnings : null,
            ApiKeysMistake = isAdministrator ? keys.Error : null,
        });
    }

    private static CallerAnswer DescribeCaller(HttpContext context)
    {
        return new CallerAnswer(context.User.Identity?.Name ?? "", GetClaimValues(CallerClaims.Scope), GetClaimValues(CallerClaims.Prefix));

        string[] GetClaimValues(string type) => [.. context.User.Claims.Where(claim => claim.Type == type).Select(claim => claim.Value)];
    }
}

/// <summary>The description of this service.</summary>
/// <param name="Version">The version of the service.</param>
/// <param name="Store"><c>redis</c>, or <c>memory</c> if the locks are stored in this process.</param>
/// <param name="Instance">The machine name of the service instance.</param>
/// <param name="Caller">The caller.</param>
/// <param name="Development">Whether the service runs in the Development environment.</param>
internal sealed record ServiceAnswer(
    string Version, [property: AllowedValues("redis", "memory")] string Store, string Instance, CallerAnswer Caller, bool Development)
{
    /// <summary>Whether the store can renew a lease within a second.</summary>
    public bool StoreAnswers { get; init; }

    /// <summary>A warning with advice about settings that endanger locks, such as a Redis eviction policy. Null if none is known.</summary>
    public string? StoreWarning { get; init; }

    /// <summary>The error in the API key file, while the previous keys remain in use. Null if there is none, or if the caller isn't an administrator.</summary>
    public string? ApiKeysMistake { get; init; }
}

/// <summary>The caller.</summary>
/// <param name="Name">The name of the API key, or <c>anonymous</c> if none is needed.</param>
/// <param name="Scopes">The scopes of the key: <c>lock</c>, <c>read</c>, <c>store</c>, <c>store-read</c>, <c>admin</c>.</param>
/// <param name="Prefixes">The prefixes of the locks, values and sequences that the caller can use. An empty list allows all names.</param>
internal sealed record CallerAnswer(
    string Name,
    [property: AllowedValues(ApiKeys.Scopes.Lock, ApiKeys.Scopes.Read, ApiKeys.Scopes.Store, ApiKeys.Scopes.StoreRead, ApiKeys.Scopes.Admin)]
    IReadOnlyList<string> Scopes,
    IReadOnlyList<string> Prefixes);
