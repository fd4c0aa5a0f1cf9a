using System.Collections.Concurrent;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Core.Attributes.Policies;
using RedisLocking.Core.Attributes.SetUp;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>The locks of an endpoint, and how to take them. Created once per endpoint.</summary>
internal sealed class EndpointLock(
    LockedAttribute locked, NameReader names, LockedMethods methods, LockPolicy policy, IServiceProvider services, RequestTags tags)
{
    private readonly ConcurrentDictionary<LockPlaceholder, bool> _reportedPlaceholders = new();

    // Created by the first request, because the start must not wait for the application's own Redis client.
    private LockSet? _locks;

    public LockedAttribute Locked => locked;

    public NameReader Names => names;

    public LockPolicy Policy => policy;

    public RequestTags Tags => tags;

    public bool IsFenced { get; init; }

    /// <summary>Identifies the endpoint in the warnings that are logged once per endpoint.</summary>
    public required string DisplayName { get; init; }

    /// <summary>Whether the endpoint is a Blazor page, whose validation result isn't available.</summary>
    public bool IsBlazorPage { get; init; }

    /// <summary>Returns true the first time that it's called for a placeholder, so that a missing value is logged only once.</summary>
    public bool TryMarkReported(LockPlaceholder placeholder) => _reportedPlaceholders.TryAdd(placeholder, true);

    /// <summary>Whether requests with this HTTP method take the lock.</summary>
    public bool IsTakenBy(string method) => methods.Include(method);

    public ValueTask<LockSetAttempt> TryAcquireAsync(IReadOnlyList<LockName> wanted, TimeSpan wait, CancellationToken cancellationToken) =>
        (wait == policy.Wait ? _locks ??= Locks(policy) : Locks(policy with { Wait = wait })).TryAcquireAsync(wanted, cancellationToken);

    private LockSet Locks(LockPolicy applied) => new(MissingProvider.Require(services), applied);
}
