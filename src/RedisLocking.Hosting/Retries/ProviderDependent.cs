using RedisLocking.Core.Attributes.SetUp;

namespace RedisLocking.Retries;

/// <summary>Creates a job or an election on first use. Its provider can't be created while the application's own Redis client fails to connect.</summary>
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
                _ = services.GetService(typeof(IServiceProvider));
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

    /// <summary>Throws at startup if the provider isn't registered or an option is invalid, but not if Redis is unavailable.</summary>
    public void Check() => ProviderCreation.RunIfReady(services, () => _ = Value, key);
}
