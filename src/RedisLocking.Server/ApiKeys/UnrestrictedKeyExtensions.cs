using RedisLocking.Server.Problems;

namespace RedisLocking.Server.ApiKeys;

/// <summary>Protects operations that affect all names.</summary>
internal static class UnrestrictedKeyExtensions
{
    /// <summary>Returns 403 if the API key is restricted to prefixes, regardless of its scopes.</summary>
    public static RouteHandlerBuilder RequireUnrestrictedKey(this RouteHandlerBuilder route) => route.AddEndpointFilter(RejectRestrictedKeyAsync);

    private static ValueTask<object?> RejectRestrictedKeyAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next) =>
        context.HttpContext.User.IsRestricted() ? ValueTask.FromResult<object?>(ServiceProblems.UnrestrictedKeyRequired()) : next(context);
}
