using RedisLocking.Core.Locks.Jobs;

namespace RedisLocking.Core.Locks;

/// <summary>
/// What a provider has besides its locks. It answers for these as an <see cref="IServiceProvider"/>, so a wrapper keeps all of them by
/// passing on one method. They are no members of <see cref="ILockProvider"/>, because a strict mock of that interface would throw.
/// </summary>
internal sealed class ProviderFeatures
{
    public ILockAdministration? Administration { get; init; }

    public IAnswerStore? Answers { get; init; }

    public IJobRecords? Jobs { get; init; }

    /// <summary>Returns sentences about a setting of the store that endangers locks, and its cure. Health checks show them. Null if there is none.</summary>
    public Func<CancellationToken, Task<string?>> GetWarningAsync { get; init; } = static _ => Task.FromResult<string?>(null);

    /// <summary>Whether the locks are in Redis, where time passes even if an injected clock stands still.</summary>
    public bool IsInRedis { get; init; }

    /// <summary>The longest TTL that the provider allows. A hold-off lowers it.</summary>
    public TimeSpan LongestTtl { get; init; } = LeaseOptions.MaxTtl;

    /// <summary>Lets servers grant at once that only an old library has used so far. Null if they do so anyway, or only when the application says so.</summary>
    public Action? ExpectUnusedServers { get; init; }

    /// <summary>The features of one of our providers, also behind wrappers. Another provider has none.</summary>
    public static ProviderFeatures Of(ILockProvider locks) => Find<ProviderFeatures>(locks) ?? new ProviderFeatures();

    /// <summary>Asks for a feature by its own type. A wrapper or another provider can answer for the public ones itself.</summary>
    public static T? Find<T>(ILockProvider locks)
        where T : class => (locks as IServiceProvider)?.GetService(typeof(T)) as T;

    /// <summary>The answer of a provider to <see cref="IServiceProvider.GetService"/>.</summary>
    public object? GetService(Type type) =>
        type == typeof(ProviderFeatures) ? this : type == typeof(ILockAdministration) ? Administration : type == typeof(IAnswerStore) ? Answers : null;
}
