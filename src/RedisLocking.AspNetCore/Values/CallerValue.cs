using System.Diagnostics;
using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using RedisLocking.Core.Attributes.Policies;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Reads a claim, a cookie, or the result of a function of the application. No binder changes these, and messages can use them too.</summary>
internal static class CallerValue
{
#pragma warning disable CS8524 // Without a default arm, the compiler reports a new source that is missing here.
    /// <exception cref="FormatException">The placeholder names a function that is not registered.</exception>
    public static Func<HttpContext, string?> ReaderOf(LockPlaceholder placeholder, LockingOptions options) => PlaceholderSources.Find(placeholder.Source) switch
    {
        PlaceholderSource.Claim => context => ReadClaim(context.User, placeholder),
        PlaceholderSource.Cookie => context => context.Request.Cookies[placeholder.Path],
        PlaceholderSource.Value => options.Values.GetValueOrDefault(placeholder.Path) ?? throw new FormatException(
            $"The placeholder {placeholder} has no function. "
            + $"Call builder.Services.Configure<LockingOptions>(options => options.AddValue(\"{placeholder.Path}\", context => …))."),
        PlaceholderSource.Route or PlaceholderSource.Query or PlaceholderSource.Header or PlaceholderSource.Form or PlaceholderSource.Body or null =>
            throw new UnreachableException($"The placeholder {placeholder} does not refer to a value of the caller."),
    };
#pragma warning restore CS8524

    private static string? ReadClaim(ClaimsPrincipal user, LockPlaceholder placeholder)
    {
        // JWT handlers rename 'sub' by default.
        var values = Claims(user, placeholder.Path) is { Length: > 0 } found ? found : placeholder.Path is "sub" ? Claims(user, ClaimTypes.NameIdentifier) : [];
        return values.Length <= 1 ? values.FirstOrDefault() : throw new LockTemplateValueException(placeholder, "occurs more than once");
    }

    // A token may have one value under both names.
    private static string[] Claims(ClaimsPrincipal user, string type) => [.. user.FindAll(type).Select(claim => claim.Value).Distinct(StringComparer.Ordinal)];
}
