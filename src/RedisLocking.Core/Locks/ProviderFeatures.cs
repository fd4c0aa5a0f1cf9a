using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Core.Logging;

namespace RedisLocking.Core.Locks;

/// <summary>
/// Contains the features that a provider offers in addition to its locks. The provider exposes them through <see cref="IServiceProvider"/>,
/// so a wrapper preserves all of them by forwarding one method. They aren't members of <see cref="ILockProvider"/>, because a strict mock
/// of that interface would throw.
/// </summary>
internal sealed class ProviderFeatures
{
    public ILockAdministration? Administration { get; init; }

    public IAnswerStore? ResponseStore { get; init; }

    /// <summary>Gets the retry policy for storing an idempotent response in Redis, or null if the provider doesn't use Redis.</summary>
    public OutageRetry? ResponseRetry { get; init; }

    /// <summary>Gets the log summarizer that uses the provider's clock and is disposed with it, or null if the provider doesn't use Redis.</summary>
    public OutageLog? OutageLog { get; init; }

    public IJobRecords? Jobs { get; init; }

    /// <summary>Gets the clock that measures the provider's leases.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>
    /// Gets a delegate that describes a store setting that endangers locks and how to fix it, or that returns null if there is none. Health
    /// checks report the result.
    /// </summary>
    public Func<CancellationToken, Task<string?>> GetWarningAsync { get; init; } = static _ => Task.FromResult<string?>(null);

    /// <summary>Gets a value indicating whether the locks are in Redis, where time passes even if an injected clock is frozen.</summary>
    public bool IsInRedis { get; init; }

    /// <summary>Gets the maximum TTL that the provider allows. A restart hold-off reduces it.</summary>
    public TimeSpan MaxTtl { get; init; } = LeaseOptions.MaxTtl;

    /// <summary>
    /// Gets a delegate that lets the Redis servers of a quorum grant locks without the restart hold-off, provided that none of them has been used for
    /// RedisLocking. It's called when migrating from another lock library. The value is null for providers that don't use a quorum.
    /// </summary>
    public Action? ExpectUnusedServers { get; init; }

    /// <summary>Returns the features of a built-in provider, even if it's wrapped. A third-party provider has no features.</summary>
    public static ProviderFeatures From(ILockProvider locks) => Find<ProviderFeatures>(locks) ?? new ProviderFeatures();

    /// <summary>Gets a feature by its type. A wrapper or third-party provider can supply its own implementation of a public feature.</summary>
    public static T? Find<T>(ILockProvider locks)
        where T : class => (locks as IServiceProvider)?.GetService(typeof(T)) as T;

    /// <summary>Implements <see cref="IServiceProvider.GetService"/> for a provider.</summary>
    public object? GetService(Type type)
    {
        if (type == typeof(ProviderFeatures))
            return this;
        if (type == typeof(ILockAdministration))
            return Administration;
        return type == typeof(IAnswerStore) ? ResponseStore : null;
    }
}
