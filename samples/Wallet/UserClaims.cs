using System.Security.Claims;

namespace Wallet;

public static class UserClaims
{
    public static string GetTenantId(this ClaimsPrincipal user) => GetRequired(user, "tenant");

    public static string GetUserId(this ClaimsPrincipal user) => GetRequired(user, "sub");

    private static string GetRequired(ClaimsPrincipal user, string type) =>
        user.FindFirstValue(type) ?? throw new InvalidOperationException($"The user has no '{type}' claim.");
}
