using System.Globalization;

namespace RedisLocking.Cli.Service;

/// <summary>Defines the relative paths and the request header of the lock service.</summary>
internal static class ServicePaths
{
    /// <summary>The header that makes a request safe to retry.</summary>
    public const string IdempotencyKey = "Idempotency-Key";

    /// <summary>The path for withdrawing the request that the <see cref="IdempotencyKey"/> header identifies.</summary>
    public const string Request = "v1/request";

    public static string Lock(LockName name) => "v1/locks/" + Uri.EscapeDataString(name.Value);

    public static string Election(LockName name) => "v1/elections/" + Uri.EscapeDataString(name.Value);

    public static string Job(LockName name) => "v1/jobs/" + Uri.EscapeDataString(name.Value);

    public static string JobRetry(LockName name) => "v1/job-retries/" + Uri.EscapeDataString(name.Value);

    public static string JobRun(LockName name) => "v1/job-runs/" + Uri.EscapeDataString(name.Value);

    /// <summary>Returns the path and query for one page of a listing, such as <c>locks</c>.</summary>
    public static string Page(string collection, string prefix, string? cursor)
    {
        var path = string.Create(CultureInfo.InvariantCulture, $"v1/{collection}?prefix={Uri.EscapeDataString(prefix)}&size={ILockAdministration.MaxPageSize}");
        return cursor is null ? path : $"{path}&cursor={Uri.EscapeDataString(cursor)}";
    }

    public static string Lease(LeaseHandle handle) => "v1/leases/" + handle.Value;

    /// <summary>Determines whether the path of a request contains the lock name, which a proxy might change.</summary>
    public static bool HasName(HttpRequestMessage request, LockName name)
    {
        var path = request.RequestUri!.OriginalString.Split('?')[0];
        return path == Lock(name) || path == Election(name) || path == Job(name) || path == JobRetry(name) || path == JobRun(name);
    }
}
