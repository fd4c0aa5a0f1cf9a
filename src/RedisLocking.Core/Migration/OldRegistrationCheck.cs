using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Migration.Together;
using RedisLocking.Core.Requests.SetUp;

namespace RedisLocking.Core.Migration;

/// <summary>Logs a warning at startup if an old library is still registered in addition to its adapter, and <c>TogetherWith</c> isn't used.</summary>
/// <remarks>
/// The <em>old library</em> is the lock library that the application is migrating from, such as DistributedLock or RedLock.net. Its <em>adapter</em>
/// implements that library's interfaces with RedisLocking, and doesn't exclude its locks unless <c>TogetherWith</c> is used. Keyed services are ignored,
/// because a key indicates that the application uses a separate set of locks on purpose.
/// </remarks>
internal sealed class OldRegistrationCheck(IServiceProvider services, IServiceCollection registrations, OldLibraryTypes library) : IHostedService
{
    // After this time, startup continues and the check completes in the background.
    private static readonly TimeSpan MaxStartupDelay = TimeSpan.FromSeconds(3);

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        // Tests are exempt, because a test can add the adapter on top of the application's registrations.
        if (BuildTime.IsGeneratingDocument || TestHost.HasTestLocks(services) || TogetherRegistration.IsRegistered(registrations))
            return;

        // The check might run a factory of the application, which can block while it connects, or throw. Neither may prevent startup.
        var check = IgnoreFailureAsync(Task.Run(WarnIfOldLibraryIsRegistered, cancellationToken));
        await IgnoreFailureAsync(check.WaitAsync(MaxStartupDelay, TimeProvider.System, cancellationToken)).ConfigureAwait(false);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static async Task IgnoreFailureAsync(Task task) => await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Returns the class of a service, or null if only running its factory would reveal it.</summary>
    private static Type? FindImplementationType(ServiceDescriptor service)
    {
        if (service.ImplementationFactory is not { } factory)
            return service.ImplementationType ?? service.ImplementationInstance?.GetType();

        // The factory's runtime type is Func<IServiceProvider, TImplementation>, so its last type argument is the declared return type.
        var returnType = factory.GetType().GenericTypeArguments[^1];
        return returnType.IsInterface || returnType == typeof(object) ? null : returnType;
    }

    private void WarnIfOldLibraryIsRegistered()
    {
        if (FindOldService() is not { } serviceType)
            return;

        // The application can also call TogetherWith on the provider itself.
        var usesBothLibraries = ProviderFeatures.Find<TogetherProvider>(services.GetRequiredService<ILockProvider>()) is not null;
        if (usesBothLibraries)
            return;

        services.GetService<ILoggerFactory>()?.CreateLogger(AdapterLog.Category).OldLibraryStillRegistered(serviceType.Name, library.Name);
    }

    private Type? FindOldService()
    {
        var unkeyed = registrations.Where(service => !service.IsKeyedService).ToList();
        var original = unkeyed.Find(service => library.IsOriginal(FindImplementationType(service)));
        if (original is not null)
            return original.ServiceType;

        foreach (var contract in library.Interfaces)
        {
            var candidates = unkeyed.FindAll(service => service.ServiceType == contract);
            if (HasOldFactory(candidates))
                return contract;
        }

        return null;
    }

    /// <summary>Determines whether the registrations of one interface include a factory that appears to create the old library's provider.</summary>
    private bool HasOldFactory(List<ServiceDescriptor> candidates)
    {
        // The container never runs a factory that was registered before the adapter, so the check doesn't run it either. The factory is
        // reported regardless of what it creates, because it's unused.
        var adapterIndex = candidates.FindIndex(service => FindImplementationType(service) == library.Adapter);
        if (candidates.Take(adapterIndex).Any(service => FindImplementationType(service) is null))
            return true;

        // A factory that was registered last might only decorate the adapter, so resolve the service to see what the factory creates.
        if (candidates is not [.., var effective] || FindImplementationType(effective) is not null)
            return false;

        using var scope = services.CreateScope();
        return library.IsOriginal(scope.ServiceProvider.GetService(effective.ServiceType)?.GetType());
    }
}
