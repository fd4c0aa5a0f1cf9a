using System.Net;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Routing;
using RedisLocking.Server.Names;
using RedisLocking.Server.Tests.Hosting;

namespace RedisLocking.Server.Tests.ApiKeys;

/// <summary>A valid request for <see cref="OtherTeamData"/>. Generating it fails if a route has a parameter or body type without a sample.</summary>
/// <param name="Operation">The name of the endpoint.</param>
/// <param name="Method">The HTTP method.</param>
/// <param name="Path">The path and query.</param>
/// <param name="Body">The JSON body, or null.</param>
/// <param name="TargetsName">Whether the path identifies a resource, such as a lock, lease or value.</param>
internal sealed record GeneratedRequest(string? Operation, HttpMethod Method, string Path, object? Body, bool TargetsName)
{
    private const string Name = OtherTeamData.Name;
    private const string Occurrence = "2020-01-31T03:00:00Z";

    private static readonly string[] Filters = [$"prefix={Name}", $"group={Name}", $"key={Name}", $"search={Name}"];

    public static IEnumerable<GeneratedRequest> CreateAll(RouteEndpoint endpoint, OtherTeamData data)
    {
        var operation = endpoint.Metadata.GetMetadata<IEndpointNameMetadata>()?.EndpointName;
        var methods = endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? ["GET"];
        var body = GetBody(endpoint.Metadata.GetMetadata<IAcceptsMetadata>()?.RequestType);
        var route = endpoint.RoutePattern;
        var path = "/" + route.RawText!.Replace("**", "", StringComparison.Ordinal).Trim('/');
        foreach (var parameter in route.Parameters)
            path = path.Replace($"{{{parameter.Name}}}", GetRouteValue(parameter.Name, operation, data), StringComparison.Ordinal);

        var targetsName = path.StartsWith("/v1/", StringComparison.Ordinal) && route.Parameters.Count > 0;
        return
            from method in methods
            where method != "HEAD"
            from query in GetQueries(endpoint, operation, data)
            select new GeneratedRequest(operation, new HttpMethod(method), $"{path}?{query}", body, targetsName);
    }

    /// <summary>Sends the request, and returns the status with the headers and body of the response.</summary>
    public async Task<(HttpStatusCode Status, string Content)> SendAsync(ServiceClient client, OtherTeamData data)
    {
        if (Operation == "followEvents")
            return (HttpStatusCode.OK, await ReadEventsAsync(client, data));

        (string, string)[] headers = Method == HttpMethod.Get ? [] : [("If-Match", "*"), ("Idempotency-Key", OtherTeamData.IdempotencyKey)];
        var response = await client.SendAsync(Method, Path, Body, headers);
        return (response.Status, $"{string.Join('\n', response.Headers)}\n{response.Text}");
    }

    public override string ToString() => $"{Method} {Path}";

    // An event stream never completes. Cause an event of the other team and then one inside the prefix, and return the first that arrives.
    // Events are delivered in order, so receiving the second one proves that the first one was filtered out.
    private static async Task<string> ReadEventsAsync(ServiceClient client, OtherTeamData data)
    {
        await using var events = await client.ListenAsync();
        await data.TriggerEventAsync();
        await client.PostAsync("/v1/locks/order:event");
        return (await events.NextAsync()).ShouldNotBeNull().Data.ToString();
    }

    /// <summary>Returns the query that the operation requires, and one variation for each filter that the endpoint accepts.</summary>
    private static IEnumerable<string> GetQueries(RouteEndpoint endpoint, string? operation, OtherTeamData data)
    {
        var required = operation switch
        {
            "followChanges" => $"after={data.FirstVersion}",
            "removeHistory" => "before=end",
            _ => "",
        };
        var knownParameters = endpoint.Metadata.GetMetadata<QueryNames>();
        var filters = Filters.Where(filter => knownParameters?.Contains(filter.Split('=')[0]) == true);
        return [required, .. filters.Select(filter => $"{required}&{filter}")];
    }

    private static string GetRouteValue(string parameter, string? operation, OtherTeamData data) => (parameter, operation) switch
    {
        ("name", "campaign" or "getLeader") => OtherTeamData.Election,
        ("name" or "key", _) => Name,
        ("lease", "proclaimValue") => data.LeadershipHandle,
        ("lease", _) => data.LeaseHandle,
        ("documentName", _) => "v1",
        _ => throw new NotSupportedException($"Add a sample for the route parameter '{parameter}' of {operation}."),
    };

    private static object? GetBody(Type? type) => type?.Name switch
    {
        null => null,
        "AcquireRequest" or "NextBody" => new { },
        "CampaignRequest" or "ProclaimRequest" => new { value = "changed" },
        "BeginJobBody" or "OccurrenceBody" => new { occurrence = Occurrence },
        "RetryJobBody" => new { occurrence = Occurrence, attempts = 1 },
        "CancelJobBody" => new { attempt = 1 },
        "JsonElement" => "changed",
        "HistoryBody" => new { maxVersions = 1 },
        "TransactionBody" => new { then = new object[] { new { op = "put", key = Name, value = "changed" } } },
        "SetBody" => new { next = 100 },
        "AddBody" => new { add = 1 },
        _ => throw new NotSupportedException($"Add a sample for the body type {type.Name}."),
    };
}
