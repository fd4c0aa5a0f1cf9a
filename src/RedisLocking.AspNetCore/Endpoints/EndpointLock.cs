using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Core.Attributes.Policies;
using RedisLocking.Core.Attributes.SetUp;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>The locks of an endpoint, and how to take them. Created once per endpoint.</summary>
internal sealed class EndpointLock(
    LockedAttribute locked, NameReader names, LockedMethods methods, LockPolicy policy, IServiceProvider services, RequestTags tags)
{
    // Created by the first request, because the start must not wait for the application's own Redis client.
    private LockSet? _locks;

    public LockedAttribute Locked => locked;

    public NameReader Names => names;

    public LockPolicy Policy => policy;

    public RequestTags Tags => tags;

    public bool IsFenced { get; init; }

    /// <summary>For a value that the name needs and the request lacks.</summary>
    public FirstReport MissingValue { get; } = new();

    /// <summary>Whether requests with this HTTP method take the lock.</summary>
    public bool IsTakenBy(string method) => methods.Include(method);

    public ValueTask<LockSetAttempt> TryAcquireAsync(IReadOnlyList<LockName> wanted, TimeSpan wait, CancellationToken cancellationToken) =>
        (wait == policy.Wait ? _locks ??= Locks(policy) : Locks(policy with { Wait = wait })).TryAcquireAsync(wanted, cancellationToken);

    private LockSet Locks(LockPolicy applied) => new(MissingProvider.Require(services), applied);
}
