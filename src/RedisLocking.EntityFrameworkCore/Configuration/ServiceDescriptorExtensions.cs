using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.EntityFrameworkCore.Configuration;

/// <summary>Provides extension methods that determine how a context or its options are registered.</summary>
internal static class ServiceDescriptorExtensions
{
    /// <summary>Returns the registration that the container uses for the type, or null if there is none.</summary>
    public static ServiceDescriptor? FindDescriptor(this IServiceCollection services, Type serviceType) =>
        services.LastOrDefault(descriptor => descriptor.ServiceType == serviceType && !descriptor.IsKeyedService);

    /// <summary>Returns the registration of a context's options, or null if there is none.</summary>
    public static ServiceDescriptor? FindOptionsDescriptor(this IServiceCollection services, Type contextType) =>
        services.FindDescriptor(typeof(DbContextOptions<>).MakeGenericType(contextType));

    /// <summary>Determines whether the service is created by a factory method of EF Core rather than one of the application.</summary>
    public static bool HasEFCoreFactory(this ServiceDescriptor descriptor) =>
        descriptor.ImplementationFactory?.Method.DeclaringType?.Assembly == typeof(DbContext).Assembly;
}
