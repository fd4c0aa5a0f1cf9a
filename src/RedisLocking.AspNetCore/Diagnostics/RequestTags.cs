namespace RedisLocking.AspNetCore.Diagnostics;

/// <summary>Contains the route and the policy name that identify an endpoint in metrics and logs. Created once per endpoint.</summary>
internal sealed class RequestTags(string route, string policy)
{
    private const string RouteName = "http.route";
    private const string PolicyName = "redislocking.policy";
    private const string ResultName = "redislocking.result";

    public string Route => route;

    public string Policy => policy;

    // The lock name isn't a tag, because its cardinality is unbounded.
    public KeyValuePair<string, object?> RouteTag { get; } = new(RouteName, route);

    public KeyValuePair<string, object?> PolicyTag { get; } = new(PolicyName, policy);

    public static KeyValuePair<string, object?> CreateResultTag(string result) => new(ResultName, result);
}
