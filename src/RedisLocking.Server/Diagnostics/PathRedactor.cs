namespace RedisLocking.Server.Diagnostics;

/// <summary>Redacts lease handles in request paths.</summary>
internal static class PathRedactor
{
    // The API version is omitted, because a path that matches no route can also contain a handle.
    private const string LeasesSegment = "/leases/";

    /// <summary>Replaces the handle and the rest of the path with an asterisk, as in <c>/v1/leases/*</c>. Returns null if there is no handle.</summary>
    public static string? TryRedact(string? path)
    {
        if (path is null)
            return null;

        // Routes are case-insensitive.
        var index = path.IndexOf(LeasesSegment, StringComparison.OrdinalIgnoreCase);
        return index < 0 ? null : path[..(index + LeasesSegment.Length)] + "*";
    }
}
