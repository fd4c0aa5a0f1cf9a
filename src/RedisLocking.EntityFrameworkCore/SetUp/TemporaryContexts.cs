using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.EntityFrameworkCore.Configuration;

namespace RedisLocking.EntityFrameworkCore.SetUp;

/// <summary>Creates contexts and options for the startup checks without storing them in the container.</summary>
/// <remarks>
/// The options of a pool or a factory are a singleton. If a check resolved them, they would permanently lack the settings that a later hosted service
/// provides, such as a connection string. A copy must receive the same service provider as the original, because the model and the driver's data
/// source are cached, and can retain it. For the same reason, no copy may be created before the hosted services start.
/// </remarks>
internal static class TemporaryContexts
{
    /// <summary>Builds a copy of the singleton options that EF Core has registered. Returns null for any other registration.</summary>
    public static object? TryCreateOptions(IServiceCollection services, IServiceProvider root, Type contextType)
    {
        var descriptor = services.FindOptionsDescriptor(contextType);
        return descriptor is { Lifetime: ServiceLifetime.Singleton } && descriptor.HasEFCoreFactory() ? descriptor.ImplementationFactory!(root) : null;
    }

    /// <summary>Creates a singleton context with a copy of its options. Returns null if the context must be resolved from the scope instead.</summary>
    public static DbContext? TryCreate(FencingRegistration registration, IServiceProvider root)
    {
        // An application's factory method might initialize the context in a way that affects its model.
        var type = registration.ContextType;
        var descriptor = registration.Services.FindDescriptor(type);
        var isCreatedByConstructor = descriptor is not null && (descriptor.ImplementationType == type || descriptor.HasEFCoreFactory());
        if (!isCreatedByConstructor || TryCreateOptions(registration.Services, root, type) is not { } options)
            return null;

        try
        {
            return (DbContext)ActivatorUtilities.CreateInstance(root, type, options);
        }
        catch (InvalidOperationException)
        {
            return null; // No constructor accepts the options.
        }
    }
}
