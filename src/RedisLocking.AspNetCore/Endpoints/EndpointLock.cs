using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Policies;
using RedisLocking.SetUp;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>The locks of an endpoint, and how to take them. Created once per endpoint.</summary>
internal sealed class EndpointLock(
    LockedAttribute locked, NameReader names, LockedMethods methods, LockPolicy policy, IServiceProvider services, RequestTags tags)
{
    // Created by the first request, because the start must not wait for the application's own Redis client.
    private LockSet? _locks;
    private int _isReported;

    public LockedAttribute Locked => locked;

    public NameReader Names => names;

    public LockPolicy Policy => policy;

    public RequestTags Tags => tags;

    /// <summary>Whether requests with this HTTP method take the lock.</summary>
    public bool IsTakenBy(string method) => methods.Include(method);

    public ValueTask<LockSetAttempt> TryAcquireAsync(RequestNames wanted, CancellationToken cancellationToken) =>
        (_locks ??= new LockSet(MissingProvider.Require(services), policy)).TryAcquireAsync(wanted.All, cancellationToken);

    /// <summary>Returns true only once, so that a mistake in the endpoint is logged once.</summary>
    public bool IsFirstReport() => Interlocked.Exchange(ref _isReported, 1) == 0;
}
