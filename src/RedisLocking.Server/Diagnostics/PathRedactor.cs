namespace RedisLocking.Server.Diagnostics;

/// <summary>Redacts lease handles in request paths.</summary>
internal static class PathRedactor
{
    // The API version is omitted, because a path that matches no route can also contain a handle.
    private const string LeasesSegment = "/leases/";

    /// <summary>Returns the path with an asterisk in place of the handle, or null if the path contains no handle.</summary>
    public static string? TryRedact(string? path)
    {
        // Routes are case-insensitive.
        var index = path?.IndexOf(LeasesSegment, StringComparison.OrdinalIgnoreCase) ?? -1;
        return index < 0 ? null : path![..(index + LeasesSegment.Length)] + "*";
    }
}
