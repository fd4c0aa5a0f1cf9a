using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>How the application has registered a context with <c>GuardOwnTransactions</c>. Create it when the registrations are complete.</summary>
internal sealed class GuardedContextType
{
    public GuardedContextType(Type context, Type options, IServiceCollection services)
    {
        Type = context;
        if (Find(context) is not { Lifetime: ServiceLifetime.Scoped } registered)
            return;

        IsScoped = true;
        HasScopedOptions = Find(options)?.Lifetime == ServiceLifetime.Scoped;
        IsSameWheneverCreated = !HasScopedOptions && (registered.ImplementationType is { } type
            ? type.GetConstructors().SelectMany(constructor => constructor.GetParameters()).All(needed => needed.ParameterType.IsAssignableFrom(options))
            : registered.ImplementationFactory?.Method.DeclaringType?.Assembly == typeof(DbContext).Assembly);

        ServiceDescriptor? Find(Type service) => services.LastOrDefault(descriptor => descriptor.ServiceType == service && !descriptor.IsKeyedService);
    }

    public Type Type { get; }

    /// <inheritdoc cref="DbContextFencingOptions.RecordTokenOnAcquire"/>
    public bool RecordsTokenOnAcquire { get; init; }

    public bool IsScoped { get; }

    /// <summary>Whether a scope builds the options when it creates its context.</summary>
    public bool HasScopedOptions { get; }

    /// <summary>Whether the context gets nothing from its scope, such as a tenant. That is so for a pool.</summary>
    public bool IsSameWheneverCreated { get; }
}
