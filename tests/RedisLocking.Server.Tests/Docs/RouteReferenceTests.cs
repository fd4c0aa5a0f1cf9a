using System.Text.Json;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Docs;

/// <summary>Generates the route reference from the endpoints and the OpenAPI document of a running service.</summary>
[Tier.Unit]
public sealed class RouteReferenceTests
{
    private static readonly string[] CommonStatuses = ["400", "401", "403", "429", "503"];

    // The OpenAPI document doesn't include health checks.
    private static readonly Dictionary<string, string> ProbeSummaries = new(StringComparer.Ordinal)
    {
        ["/healthz"] = "Succeeds while the process is running.",
        ["/readyz"] = "Succeeds if Redis can renew a lease and the service isn't shutting down.",
    };

    [Fact]
    public async Task Route_reference_is_current()
    {
        await using var service = await TestService.StartAsync();
        var openApiPaths = (await service.Http.GetAsync("/openapi/v1.json")).Json.GetProperty("paths");

        var rows =
            from endpoint in service.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
            let path = "/" + endpoint.RoutePattern.RawText!.Replace("**", "", StringComparison.Ordinal).Trim('/')
            where path.StartsWith("/v1/", StringComparison.Ordinal) || ProbeSummaries.ContainsKey(path)
            from method in endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? ["GET"]
            select (string[])[$"`{method} {path}`", .. Describe(openApiPaths, method, path), GetScope(endpoint)];

        var table = GeneratedPage.Table(["Route", "Summary", "Query parameters", "Status codes", "Scope"], rows);
        GeneratedPage.AssertIsCurrent("docs/reference/routes.md", [table]);
    }

    private static string[] Describe(JsonElement openApiPaths, string method, string path)
    {
        if (ProbeSummaries.TryGetValue(path, out var summary))
            return [summary, "", "200"];

        var operation = openApiPaths.GetProperty(path).GetProperty(method.ToLowerInvariant());
        var statuses = operation.GetProperty("responses").EnumerateObject().Select(response => response.Name).Except(CommonStatuses, StringComparer.Ordinal);
        return [operation.GetProperty("summary").GetString()!, GetQueryParameters(operation), string.Join(", ", statuses.Order(StringComparer.Ordinal))];
    }

    private static string GetQueryParameters(JsonElement operation)
    {
        if (!operation.TryGetProperty("parameters", out var parameters))
            return "";

        var inQuery = parameters.EnumerateArray().Where(parameter => parameter.GetProperty("in").ValueEquals("query"));
        return string.Join(", ", inQuery.Select(parameter => $"`{parameter.GetProperty("name")}`"));
    }

    private static string GetScope(RouteEndpoint endpoint)
    {
        var requirements = endpoint.Metadata.GetOrderedMetadata<IAuthorizeData>();
        if (requirements.Count == 0)
            return "None";

        var policy = requirements.Select(requirement => requirement.Policy).OfType<string>().SingleOrDefault();
        return policy is null ? "Any" : $"`{policy.Replace(" or ", "` or `", StringComparison.Ordinal)}`";
    }
}
