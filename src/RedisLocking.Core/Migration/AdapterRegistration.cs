using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RedisLocking.Core.Locks;

namespace RedisLocking.Core.Migration;

/// <summary>Provides the registration steps that both adapters share.</summary>
internal static class AdapterRegistration
{
    /// <summary>Adds the startup check, and makes a Redis provider use real time. Repeated calls have no effect.</summary>
    public static void AddSharedServices(IServiceCollection services, OldLibraryTypes library)
    {
        if (services.Any(service => ReferenceEquals(service.ImplementationInstance, library)))
            return;

        services.AddSingleton(library);
        services.AddSingleton<IHostedService>(provider => new OldRegistrationCheck(provider, services, library));
        ProviderClock.RequireRealTime(services, providerKey: null);
    }
}
