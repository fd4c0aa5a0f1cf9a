using RedisLocking.Core.Attributes.SetUp;

namespace RedisLocking.Retries;

/// <summary>A job or an election of a provider that may not exist yet, because the application's own client cannot connect.</summary>
internal sealed class FromProvider<T>(IServiceProvider services, object? key, LockName name, Func<T> create)
    where T : class
{
    private T? _value;

    public LockName Name => name;

    public bool IsCreated => _value is not null;

    /// <summary>
    /// Gets whether the service container is disposed. If a host is disposed without <c>StopAsync</c>, the container can dispose the provider
    /// before the background services that use it are canceled.
    /// </summary>
    public bool IsContainerDisposed
    {
        get
        {
            try
            {
                _ = services.GetService(typeof(IServiceProvider));
                return false;
            }
            catch (ObjectDisposedException)
            {
                return true;
            }
        }
    }

    /// <summary>Throws what the application's factory throws. The next call tries again.</summary>
    public T Value => _value ??= create();

    /// <summary>Lets a missing provider or a wrong option stop the start, but not a missing Redis.</summary>
    public void Check() => ProviderCreation.IfReady(services, () => _ = Value, key);
}
