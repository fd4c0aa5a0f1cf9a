using RedisLocking.Core.Attributes.SetUp;

namespace RedisLocking.Retries;

/// <summary>A job or an election of a provider that may not exist yet, because the application's own client cannot connect.</summary>
internal sealed class FromProvider<T>(IServiceProvider services, object? key, LockName name, Func<T> create)
    where T : class
{
    private T? _value;

    public LockName Name => name;

    public bool IsCreated => _value is not null;

    /// <summary>Throws what the application's factory throws. The next call tries again.</summary>
    public T Value => _value ??= create();

    /// <summary>Lets a missing provider or a wrong option stop the start, but not a missing Redis.</summary>
    public void Check() => ProviderCreation.IfReady(services, () => _ = Value, key);
}
