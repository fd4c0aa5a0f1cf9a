using Microsoft.AspNetCore.Authorization;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.ApiKeys;

/// <summary>Creates the <c>detail</c> of a 401 or 403 response from the authentication and authorization middleware.</summary>
internal static class AccessDetail
{
    /// <summary>Returns the reason why access was denied, or null if the response isn't related to the API key.</summary>
    public static string? Find(HttpContext context) => context.Response.StatusCode switch
    {
        StatusCodes.Status401Unauthorized when ApiKeyHandler.HasKey(context.Request) =>
            "The API key is unknown. It might have been mistyped, replaced or removed.",
        StatusCodes.Status401Unauthorized => ProblemCodes.GetDefaultDetail(StatusCodes.Status401Unauthorized),
        StatusCodes.Status403Forbidden when FindRequiredScope(context) is { } scope =>
            $"This operation requires an API key with the scope {scope}. The key '{context.User.Identity?.Name}' has {GetCallerScopes(context)}.",
        _ => null,
    };

    private static string GetCallerScopes(HttpContext context) => string.Join(", ", context.User.FindAll(CallerClaims.Scope).Select(claim => claim.Value));

    // An authorization policy is named after the scope that it requires.
    private static string? FindRequiredScope(HttpContext context) => context.GetEndpoint()?.Metadata.GetOrderedMetadata<IAuthorizeData>()
        .Select(data => data.Policy)
        .OfType<string>()
        .LastOrDefault();
}
