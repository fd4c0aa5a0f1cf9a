using System.Reflection;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.EntityFrameworkCore.Configuration;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>Describes how a context type with <c>AddFence</c> is registered. Create it only after all services are registered.</summary>
internal sealed class GuardedContextType
{
    public GuardedContextType(Type contextType, Type optionsType, IServiceCollection services)
    {
        Type = contextType;
        if (services.FindDescriptor(contextType) is not { Lifetime: ServiceLifetime.Scoped } registration)
            return;

        IsScoped = true;

        // A context that calls UseFencing in OnConfiguring might not take the registered options.
        var parameters = registration.ImplementationType?.GetConstructors().SelectMany(constructor => constructor.GetParameters()).ToList();
        var takesOptions = parameters?.Exists(IsOptions) ?? true;
        HasScopedOptions = takesOptions && services.FindDescriptor(optionsType)?.Lifetime == ServiceLifetime.Scoped;

        // An application's factory can use any scoped service. Accept only the factory that EF Core itself registers for a pooled context.
        var dependsOnlyOnOptions = parameters?.TrueForAll(IsOptions) ?? registration.HasEFCoreFactory();
        IsIndependentOfScope = !HasScopedOptions && dependsOnlyOnOptions;

        bool IsOptions(ParameterInfo parameter) => parameter.ParameterType.IsAssignableFrom(optionsType);
    }

    /// <summary>Initializes the description of a context that already exists, so that resolving it has no effect.</summary>
    public GuardedContextType(DbContext context)
    {
        Type = context.GetType();
        IsScoped = true;
        IsIndependentOfScope = true;
    }

    public Type Type { get; }

    /// <inheritdoc cref="DbContextFencingOptions.RecordTokenOnAcquire"/>
    public bool RecordsTokenOnAcquire { get; init; }

    public bool IsScoped { get; }

    /// <summary>Gets whether each scope builds the options when it creates its context.</summary>
    public bool HasScopedOptions { get; }

    /// <summary>
    /// Gets whether the context is scoped, but is known not to depend on other scoped state, such as the current tenant, so that it's safe to create at any
    /// time. This is true for a pooled context.
    /// </summary>
    public bool IsIndependentOfScope { get; }
}
