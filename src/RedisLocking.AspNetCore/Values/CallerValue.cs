using System.Diagnostics;
using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using RedisLocking.Core.Requests.Policies;

namespace RedisLocking.AspNetCore.Values;

/// <summary>
/// Reads a claim, a cookie, or the result of a function that's registered with <c>AddValue</c>. Model binding doesn't affect these values, so they're
/// also available to the lock templates of messages that the request sends.
/// </summary>
internal static class CallerValue
{
#pragma warning disable CS8524 // Without a default arm, the compiler reports a new source that is missing here.
    /// <summary>Creates the function that reads the value of a <c>claim</c>, <c>cookie</c>, or <c>value</c> placeholder from a request.</summary>
    /// <exception cref="FormatException">The placeholder refers to a function that isn't registered.</exception>
    public static Func<HttpContext, string?> CreateReader(LockPlaceholder placeholder, LockingOptions options) =>
        PlaceholderSources.Find(placeholder.Source) switch
        {
            PlaceholderSource.Claim => context => ReadClaim(context.User, placeholder),
            PlaceholderSource.Cookie => context => context.Request.Cookies[placeholder.Path],
            PlaceholderSource.Value => options.Values.GetValueOrDefault(placeholder.Path) ?? throw new FormatException(
                $"The placeholder {placeholder} has no function registered to compute its value. "
                + $"Call builder.Services.Configure<LockingOptions>(options => options.AddValue(\"{placeholder.Path}\", context => …))."),
            PlaceholderSource.Route or PlaceholderSource.Query or PlaceholderSource.Header or PlaceholderSource.Form or PlaceholderSource.Body or null =>
                throw new UnreachableException($"The placeholder {placeholder} does not refer to a value of the caller."),
        };
#pragma warning restore CS8524

    private static string? ReadClaim(ClaimsPrincipal user, LockPlaceholder placeholder)
    {
        var values = GetClaimValues(user, placeholder.Path);

        // JWT handlers map the 'sub' claim to NameIdentifier by default.
        if (values.Length == 0 && placeholder.Path is "sub")
            values = GetClaimValues(user, ClaimTypes.NameIdentifier);
        return values.Length <= 1 ? values.FirstOrDefault() : throw new LockTemplateValueException(placeholder, "occurs more than once");
    }

    // Equal claims are treated as one, because a JWT can contain the same value under both claim types.
    private static string[] GetClaimValues(ClaimsPrincipal user, string type) =>
        [.. user.FindAll(type).Select(claim => claim.Value).Distinct(StringComparer.Ordinal)];
}
