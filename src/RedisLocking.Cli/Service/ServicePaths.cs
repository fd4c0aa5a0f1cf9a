namespace RedisLocking.Cli.Service;

/// <summary>The paths of the lock service, relative to its address, and the header that requests need.</summary>
internal static class ServicePaths
{
    /// <summary>The header that makes a request safe to repeat.</summary>
    public const string IdempotencyKey = "Idempotency-Key";

    /// <summary>The request that the header <see cref="IdempotencyKey"/> names.</summary>
    public const string Request = "v1/request";

    public static string Lock(LockName name) => "v1/locks/" + Uri.EscapeDataString(name.Value);

    public static string Election(LockName name) => "v1/elections/" + Uri.EscapeDataString(name.Value);

    public static string Job(LockName name) => "v1/jobs/" + Uri.EscapeDataString(name.Value);

    public static string Lease(LeaseHandle handle) => "v1/leases/" + handle.Value;

    public static bool HasName(HttpRequestMessage request, LockName name) =>
        request.RequestUri!.OriginalString.Split('?')[0] is var path && (path == Lock(name) || path == Election(name) || path == Job(name));
}
