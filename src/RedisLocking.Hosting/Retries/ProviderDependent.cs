using RedisLocking.Core.Requests.SetUp;
using RedisLocking.Lifetimes;

namespace RedisLocking.Retries;

/// <summary>
/// Creates a job or an election on first use. Creation is deferred because it requires the lock provider, which can't be created as long as the
/// application's connection factory fails to connect to Redis.
/// </summary>
/// <typeparam name="T">The type of the job or election.</typeparam>
/// <param name="services">The application's services.</param>
/// <param name="key">The service key of the provider, if any.</param>
/// <param name="name">The name of the job or election.</param>
/// <param name="create">Resolves the provider, and creates the job or election.</param>
internal sealed class ProviderDependent<T>(IServiceProvider services, object? key, LockName name, Func<T> create)
    where T : class
{
    private T? _value;

    public LockName Name => name;

    public bool IsCreated => _value is not null;

    /// <summary>
    /// Gets a value indicating whether the service container is disposed. If a host is disposed without <c>StopAsync</c>, the container can dispose
    /// the provider before the background services that use it are canceled.
    /// </summary>
    public bool IsContainerDisposed
    {
        get
        {
            try
            {
                _ = services.GetService(typeof(IServiceProvider)); // Any lookup throws if the container is disposed.
                return false;
            }
            catch (ObjectDisposedException)
            {
                return true;
            }
        }
    }

    /// <summary>Gets the job or election. If the application's connection factory throws, so does this property, and the next read tries again.</summary>
    public T Value => _value ??= create();

    /// <summary>
    /// Throws at startup if the provider isn't registered or an option is invalid, but not if Redis is unavailable. The check is skipped if creating the
    /// provider might block or fail, for example in the application's connection factory, and during build-time document generation.
    /// </summary>
    public void ValidateAtStartup() => ProviderCreation.RunIfReady(services, () => _ = Value, key);

    /// <summary>Throws if the provider isn't registered. A registered provider isn't created, because a hosted service might still configure it.</summary>
    public void ValidateEarly()
    {
        if (services.IsMissing(typeof(ILockProvider), key))
            ValidateAtStartup();
    }
}
