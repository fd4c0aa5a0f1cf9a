using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Core.Requests.SetUp;

/// <summary>
/// Tracks whether startup code can safely resolve a lock provider. Creating a provider might call the application's Redis client factory, which can
/// block or throw while Redis is unavailable.
/// </summary>
/// <param name="key">The service key of the provider, if any.</param>
/// <param name="mayBlockOrFail">True if the provider needs the application's Redis client, or a connection string that is missing.</param>
internal sealed class ProviderCreation(object? key, bool mayBlockOrFail)
{
    private readonly object? _key = key;
    private volatile bool _mayBlockOrFail = mayBlockOrFail;

    /// <summary>
    /// Runs a startup step that resolves the provider or its store. The step is skipped if it would call or wait for the application's factory, or if
    /// the required connection string is missing. It's also skipped while a build tool generates the OpenAPI document, because Redis might not exist then.
    /// </summary>
    public static void RunIfReady(IServiceProvider services, Action step, object? key = null)
    {
        var isSkipped = Find(services, key) is { } creation && (creation._mayBlockOrFail || BuildTime.IsGeneratingDocument);
        if (!isSkipped)
            step();
    }

    /// <summary>Records that the factory has returned a client.</summary>
    public static void OnConnected(IServiceProvider services, object? key)
    {
        var creation = Find(services, key);
        creation?._mayBlockOrFail = false;
    }

    private static ProviderCreation? Find(IServiceProvider services, object? key) =>
        services.GetServices<ProviderCreation>().LastOrDefault(creation => Equals(creation._key, key));
}
