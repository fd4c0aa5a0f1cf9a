using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;
using RedisLocking.Optimistic;

namespace RedisLocking.AspNetCore.Optimistic;

/// <summary>Converts between versions and entity tags, such as <c>"1795267544633547"</c>. A key never reuses a version, so the tags are strong.</summary>
internal static class ETags
{
    public const string ForeignTagTitle = "The entity tag is not a version";
    public const string ForeignTagDetail =
        "The tag in the If-Match header is not a version. Send the ETag unchanged, and check that no proxy replaces it or adds a suffix such as -gzip.";

    // In practice, no entry reaches the maximum version, so expecting that version makes the precondition fail.
    private const long UnreachableVersion = StoreLimits.MaxNumber;

    public static EntityTagHeaderValue FromVersion(long version) => new(string.Create(CultureInfo.InvariantCulture, $"\"{version}\""));

    /// <summary>Returns whether the request's <c>If-None-Match</c> header matches the version.</summary>
    public static bool MatchesIfNoneMatch(HttpRequest request, long version) =>
        EntityTagHeaderValue.TryParseList(request.Headers.IfNoneMatch, out var tags)
        && tags.Any(tag => tag.Tag == "*" || tag.Compare(FromVersion(version), useStrongComparison: false));

    /// <summary>Returns whether the request is a write whose only precondition is <c>If-None-Match: *</c>, so that the entry must not exist.</summary>
    public static bool IsCreateOnly(HttpRequest request)
    {
        var canCreate = HttpMethods.IsPut(request.Method) || HttpMethods.IsPost(request.Method) || HttpMethods.IsPatch(request.Method);
        return canCreate && request.Headers.IfMatch.Count == 0 && request.Headers.IfNoneMatch is ["*"];
    }

    /// <summary>
    /// Parses an <c>If-Match</c> header, or returns null unless it's a single entity tag or <c>*</c>. A tag that isn't a version matches no entry.
    /// </summary>
    /// <remarks>
    /// RFC 9110 requires a strong comparison, but proxies weaken the tag of a response that they compress. Accepting the weak form is safe, because its
    /// number still identifies exactly one version.
    /// </remarks>
    public static Expected? ParseIfMatch(StringValues ifMatch)
    {
        if (!EntityTagHeaderValue.TryParseList(ifMatch, out var tags) || tags is not [var tag])
            return null;
        if (tag.Equals(EntityTagHeaderValue.Any))
            return Expected.Present;

        var isNumber = long.TryParse(tag.Tag.AsSpan().Trim('"'), NumberStyles.None, CultureInfo.InvariantCulture, out var version);
        var isVersion = isNumber && version is > 0 and <= StoreLimits.MaxNumber;
        return Expected.Version(isVersion ? version : UnreachableVersion);
    }

    /// <summary>Returns whether the request's <c>If-Match</c> header is an entity tag that isn't a version.</summary>
    public static bool HasForeignTag(HttpRequest request) => ParseIfMatch(request.Headers.IfMatch)?.ExactVersion == UnreachableVersion;
}
