using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Lists what distinguishes callers whose keys have the same scope, such as anonymous clients or the tenants of one user. A response is replayed only
/// to a request with the same traits.
/// </summary>
/// <remarks>
/// The traits aren't part of a record's name, so a retry whose traits have changed is rejected and never runs the handler again. To reject as few retries
/// as possible, most traits are compared only for a key that two callers can choose by accident. If the traits change, a request that has
/// an affected value receives 422 for a response that another version has stored. A new version of <see cref="RequestFingerprint"/> doesn't prevent that,
/// because a process of the previous release can't read such a response at all.
/// </remarks>
internal static class CallerTraits
{
    private const string ForwardedHostHeader = "X-Forwarded-Host";

    /// <summary>Returns the traits of a request, in an order that doesn't depend on the order of its claims, headers, and cookies.</summary>
    /// <param name="context">The request.</param>
    /// <param name="isAnonymous">Whether the request has no authenticated user.</param>
    /// <param name="hasRandomKey">Whether another caller can't have chosen the same key by accident.</param>
    /// <param name="boundHeaders">The headers that the handler binds.</param>
    public static SortedSet<string> Read(HttpContext context, bool isAnonymous, bool hasRandomKey, BoundHeaders boundHeaders)
    {
        var request = context.Request;
        var traits = new SortedSet<string>(StringComparer.Ordinal);

        // The claim type is omitted, because authentication handlers can map it to a different name.
        foreach (var claim in context.User.Claims)
        {
            if (TraitNames.IsTenant(claim.Type))
                traits.Add($"claim {claim.Value}");
        }

        // Without a credential that is compared, a signature might be the only difference between two callers.
        var ignoresSignatures = isAnonymous && !hasRandomKey && HasCredential(request);
        foreach (var (name, values) in request.Headers)
        {
            if (IsComparedHeader(name, values.ToString()))
                traits.Add($"header {name.ToUpperInvariant()} {values}");
        }

        if (hasRandomKey)
            return traits;

        traits.Add($"host {GetHostName(request)}");
        foreach (var (name, value) in request.Cookies)
        {
            var isCompared = TraitNames.IsTenant(name) || (isAnonymous && !TraitNames.IsAttemptCookie(name));
            if (isCompared)
                traits.Add($"cookie {name} {value}");
        }

        return traits;

        bool IsComparedHeader(string name, string value)
        {
            // An authenticated user can refresh an access token between attempts.
            if (name.Equals(HeaderNames.Authorization, StringComparison.OrdinalIgnoreCase))
                return isAnonymous && (!hasRandomKey || TraitNames.IsSecret(value));
            if (TraitNames.IsTenant(name) || (isAnonymous && TraitNames.IsApiKeyHeader(name)))
                return true;
            if (hasRandomKey || TraitNames.IsAttemptHeader(name))
                return false;
            if (ignoresSignatures && TraitNames.IsSignatureHeader(name))
                return false;

            return isAnonymous || boundHeaders.Contains(name);
        }
    }

    private static bool HasCredential(HttpRequest request) =>
        !StringValues.IsNullOrEmpty(request.Headers.Authorization)
        || request.Headers.Any(static header => TraitNames.IsApiKeyHeader(header.Key) && !StringValues.IsNullOrEmpty(header.Value));

    // A port or an IP address identifies an application instance instead of a tenant. So does the host, if a proxy has replaced it.
    private static string GetHostName(HttpRequest request)
    {
        var forwardedHosts = request.Headers.GetCommaSeparatedValues(ForwardedHostHeader);
        var host = forwardedHosts is [var original, ..] ? new HostString(original) : request.Host;
        return IPAddress.TryParse(host.Host, out _) ? "" : host.Host.ToUpperInvariant();
    }
}
