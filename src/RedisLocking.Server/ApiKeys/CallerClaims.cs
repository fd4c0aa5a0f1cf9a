using System.Security.Claims;

namespace RedisLocking.Server.ApiKeys;

/// <summary>Creates and checks the claims of a caller.</summary>
internal static class CallerClaims
{
    public const string Scope = "scope";
    public const string Prefix = "prefix";

    private const string Scheme = ApiKeyHandler.SchemeName;

    /// <summary>The principal of every caller when the service allows anonymous access.</summary>
    public static readonly ClaimsPrincipal Anonymous = CreatePrincipal("anonymous", [Scopes.Admin], prefixes: []);

    public static ClaimsPrincipal CreatePrincipal(string name, IEnumerable<string> scopes, IEnumerable<string> prefixes)
    {
        var effectiveScopes = scopes.SelectMany(Scopes.Expand).Distinct(StringComparer.Ordinal);
        Claim[] claims =
        [
            new Claim(ClaimTypes.Name, name),
            .. effectiveScopes.Select(scope => new Claim(Scope, scope)),
            .. prefixes.Select(prefix => new Claim(Prefix, prefix)),
        ];
        return new ClaimsPrincipal(new ClaimsIdentity(claims, Scheme));
    }

    /// <summary>Determines whether the caller is restricted to names with certain prefixes.</summary>
    public static bool IsRestricted(this ClaimsPrincipal caller) => caller.HasClaim(claim => claim.Type == Prefix);

    /// <summary>Determines whether the caller is allowed to use every scope and name that <paramref name="other"/> can use.</summary>
    public static bool HasAllPermissionsOf(this ClaimsPrincipal caller, ClaimsPrincipal other)
    {
        var hasAllScopes = other.FindAll(Scope).All(scope => caller.HasClaim(Scope, scope.Value));
        var hasAllNames = other.IsRestricted() ? other.FindAll(Prefix).All(prefix => caller.CanAccess(prefix.Value)) : !caller.IsRestricted();
        return hasAllScopes && hasAllNames;
    }

    /// <summary>Determines whether the caller is allowed to use a name.</summary>
    public static bool CanAccess(this ClaimsPrincipal caller, string name)
    {
        var isRestricted = false;
        foreach (var claim in caller.Claims)
        {
            if (claim.Type != Prefix)
                continue;
            if (name.StartsWith(claim.Value, StringComparison.Ordinal))
                return true;
            isRestricted = true;
        }

        return !isRestricted;
    }
}
