using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Core.Attributes.SetUp;

/// <summary>
/// Tells the start of a host whether it may ask for a provider. Creating one may call the application's factory of a Redis client, which
/// blocks or throws while Redis is missing.
/// </summary>
/// <param name="key">The service key of the provider, if it has one.</param>
/// <param name="callsApplication">Whether the application supplies the client, or has no connection string.</param>
internal sealed class ProviderCreation(object? key, bool callsApplication)
{
    private readonly object? _key = key;
    private volatile bool _mayBlock = callsApplication;

    /// <summary>
    /// Runs a step of the start that asks for the provider or its store. It is left out if it would call the application's factory, or wait for
    /// it. During a build there may be no Redis at all.
    /// </summary>
    public static void IfReady(IServiceProvider services, Action step, object? key = null)
    {
        if (Find(services, key) is not { } creation || !(creation._mayBlock || BuildTime.IsNow))
            step();
    }

    /// <summary>Records that the factory has returned a client.</summary>
    public static void OnConnected(IServiceProvider services, object? key) => Find(services, key)?._mayBlock = false;

    private static ProviderCreation? Find(IServiceProvider services, object? key) =>
        services.GetServices<ProviderCreation>().LastOrDefault(creation => Equals(creation._key, key));
}
