namespace RedisLocking;

/// <summary>Provides extension methods for <see cref="ILockProvider"/>.</summary>
public static class LockProviderExtensions
{
    /// <summary>
    /// Combines mutexes into one lock that acquires all of them or none, using the provider options. For other lock types or options, use
    /// <see cref="ILockProvider.AllOf"/>.
    /// </summary>
    /// <param name="locks">The provider of the locks.</param>
    /// <param name="names">From 1 to <see cref="ILockProvider.MaxLocks"/> distinct names.</param>
    /// <exception cref="ArgumentException">The list is empty or too long, or it contains a duplicate name, which the message identifies.</exception>
    /// <exception cref="ObjectDisposedException">The provider has been disposed.</exception>
    public static IDistributedLock AllOf(this ILockProvider locks, params ReadOnlySpan<LockName> names)
    {
        ArgumentNullException.ThrowIfNull(locks);
        var mutexes = new IDistributedLock[names.Length];
        for (var index = 0; index < mutexes.Length; index++)
            mutexes[index] = locks.Mutex(names[index]);
        return locks.AllOf(mutexes);
    }
}
