namespace RedisLocking.Server.Problems;

/// <summary>Overrides the default description of a status code for an endpoint in the OpenAPI document.</summary>
internal sealed record ProblemDescription(int Status, string Text);

/// <summary>Adds the problems of an endpoint to the OpenAPI document.</summary>
internal static class ProblemMetadata
{
    // Every endpoint under /v1 can return these status codes.
    private static readonly int[] CommonStatuses =
    [
        StatusCodes.Status401Unauthorized, StatusCodes.Status403Forbidden, StatusCodes.Status429TooManyRequests, StatusCodes.Status503ServiceUnavailable,
    ];

    public static TBuilder ProducesProblems<TBuilder>(this TBuilder endpoint, params int[] statuses)
        where TBuilder : IEndpointConventionBuilder
    {
        foreach (var status in statuses.Concat(CommonStatuses))
        {
            var type = typeof(Microsoft.AspNetCore.Mvc.ProblemDetails);
            endpoint.WithMetadata(new ProducesResponseTypeMetadata(status, type, ["application/problem+json"]));
        }

        return endpoint;
    }
}
