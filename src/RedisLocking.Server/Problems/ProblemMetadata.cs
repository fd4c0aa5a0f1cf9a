namespace RedisLocking.Server.Problems;

/// <summary>What a status means at an endpoint, if it differs from its usual meaning. For the OpenAPI document.</summary>
internal sealed record ProblemText(int Status, string Text);

/// <summary>Adds the problems of an endpoint to the OpenAPI document.</summary>
internal static class ProblemMetadata
{
    // Every endpoint under /v1 may return these.
    private static readonly int[] Always =
    [
        StatusCodes.Status401Unauthorized, StatusCodes.Status403Forbidden, StatusCodes.Status429TooManyRequests, StatusCodes.Status503ServiceUnavailable,
    ];

    public static TBuilder Problems<TBuilder>(this TBuilder endpoint, params int[] statuses)
        where TBuilder : IEndpointConventionBuilder
    {
        foreach (var status in statuses.Concat(Always))
            endpoint.WithMetadata(new Microsoft.AspNetCore.Http.ProducesResponseTypeMetadata(status, typeof(Microsoft.AspNetCore.Mvc.ProblemDetails), ["application/problem+json"]));
        return endpoint;
    }
}
