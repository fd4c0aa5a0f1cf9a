using System.Security.Claims;
using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Reads a claim, a cookie, or the result of a function of the application. No binder changes these, and messages can use them too.</summary>
internal static class CallerValue
{
    /// <exception cref="FormatException">The placeholder names a function that is not registered.</exception>
    public static Func<HttpContext, string?> ReaderOf(LockPlaceholder placeholder, LockingOptions options) => placeholder.Source switch
    {
        "claim" => context => ReadClaim(context.User, placeholder),
        "cookie" => context => context.Request.Cookies[placeholder.Path],
        _ => options.Values.GetValueOrDefault(placeholder.Path) ?? throw new FormatException(
            $"The placeholder {placeholder} has no function. "
            + $"Call builder.Services.Configure<LockingOptions>(options => options.AddValue(\"{placeholder.Path}\", context => …))."),
    };

    private static string ReadClaim(ClaimsPrincipal user, LockPlaceholder placeholder)
    {
        // JWT handlers rename 'sub' by default.
        var values = Claims(user, placeholder.Path) is { Length: > 0 } found ? found : placeholder.Path is "sub" ? Claims(user, ClaimTypes.NameIdentifier) : [];
        return values.Length <= 1 ? values.FirstOrDefault("") : throw new LockTemplateValueException(placeholder, "occurs more than once");
    }

    // A token may have one value under both names.
    private static string[] Claims(ClaimsPrincipal user, string type) => [.. user.FindAll(type).Select(claim => claim.Value).Distinct(StringComparer.Ordinal)];
}
