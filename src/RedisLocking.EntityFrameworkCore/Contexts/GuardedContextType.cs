using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>Describes how a context type with <c>GuardOwnTransactions</c> is registered. Create it only after all services are registered.</summary>
internal sealed class GuardedContextType
{
    public GuardedContextType(Type context, Type options, IServiceCollection services)
    {
        Type = context;
        if (Find(context) is not { Lifetime: ServiceLifetime.Scoped } registered)
            return;

        IsScoped = true;
        HasScopedOptions = Find(options)?.Lifetime == ServiceLifetime.Scoped;
        if (HasScopedOptions)
            return;

        if (registered.ImplementationType is { } type)
        {
            var parameters = type.GetConstructors().SelectMany(constructor => constructor.GetParameters());
            IsIndependentOfScope = parameters.All(parameter => parameter.ParameterType.IsAssignableFrom(options));
        }
        else
        {
            // EF Core registers a pooled context with a factory method.
            IsIndependentOfScope = registered.ImplementationFactory?.Method.DeclaringType?.Assembly == typeof(DbContext).Assembly;
        }

        ServiceDescriptor? Find(Type service) => services.LastOrDefault(descriptor => descriptor.ServiceType == service && !descriptor.IsKeyedService);
    }

    public Type Type { get; }

    /// <inheritdoc cref="DbContextFencingOptions.RecordTokenOnAcquire"/>
    public bool RecordsTokenOnAcquire { get; init; }

    public bool IsScoped { get; }

    /// <summary>Gets whether each scope builds the options when it creates its context.</summary>
    public bool HasScopedOptions { get; }

    /// <summary>
    /// Gets whether the context is independent of its scope, for example of a tenant, so that it can be created at any time. This is true for a pooled
    /// context.
    /// </summary>
    public bool IsIndependentOfScope { get; }
}
