namespace RedisLocking.Http;

/// <summary>Defines the key of the request option that contains the lease.</summary>
internal static class RequestLease
{
    public static readonly HttpRequestOptionsKey<ILockLease> Key = new("RedisLocking.Lease");
}
