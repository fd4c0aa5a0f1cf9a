using MediatR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Pipeline;
using RedisLocking.Requests;

namespace RedisLocking.DependencyInjection;

/// <summary>Adds and removes the outermost behavior of one of MediatR's two pipelines: requests or streams.</summary>
/// <param name="serviceType">The open generic behavior interface of the pipeline.</param>
/// <param name="outermostType">The open generic type of the outermost behavior.</param>
internal sealed class PipelineRegistration(Type serviceType, Type outermostType)
{
    public static IReadOnlyList<PipelineRegistration> All { get; } =
    [
        new(typeof(IPipelineBehavior<,>), typeof(OutermostBehavior<,>)),
        new(typeof(IStreamPipelineBehavior<,>), typeof(OutermostStreamBehavior<,>)),
    ];

    public ServiceDescriptor CreateOpenBehavior() => ServiceDescriptor.Transient(serviceType, outermostType);

    /// <summary>Adds a guard for each of the closed behavior interfaces that belongs to this pipeline.</summary>
    public void AddGuards(IServiceCollection services, IEnumerable<Type> behaviors)
    {
        // The guard comes first, because it passes the request's service scope to the locking behavior.
        foreach (var behavior in behaviors.Where(behavior => behavior.GetGenericTypeDefinition() == serviceType))
            services.Insert(0, ServiceDescriptor.Transient(behavior, outermostType.MakeGenericType(behavior.GenericTypeArguments)));
    }

    /// <summary>Adds the behaviors that acquire the locks in a service provider that the application builds before the host.</summary>
    public void AddTemporaryBehaviors(IServiceCollection services)
    {
        // If any open generic behavior is registered, a later TryAdd call for another one has no effect anyway.
        var canAddOpenBehavior = services.Any(IsOpenBehavior);
        Remove(services);
        if (canAddOpenBehavior)
        {
            services.Insert(0, CreateOpenBehavior());
            services.AddTransient(serviceType, typeof(MarkerBehavior<,>));
            return;
        }

        // A behavior class for one specific request has the same service type as that request's guard, so a guard would make TryAdd skip the class.
        var projects = ReferencedProjects.Load();
        var types = LoadedTypes.GetLockCandidates().ToList();
        var implementedInterfaces = types.SelectMany(static type => type.GetInterfaces());
        var behaviors = types.SelectMany(RegisteredRequest.GetBehaviorServiceTypes).Except(implementedInterfaces);
        AddGuards(services, behaviors.Where(behavior => !WouldBlockOtherProject(behavior)));

        // The class can also be in a project that doesn't reference this library. An early provider needs the guard of such a request to
        // acquire its lock, so it's omitted only if it would change the result of a later call.
        bool WouldBlockOtherProject(Type behavior) =>
            projects.HasConditionalBehavior(behavior.GenericTypeArguments[0]) && !services.Any(service => service.ServiceType == behavior);
    }

    /// <summary>Removes all registrations that this class has added.</summary>
    public void Remove(IServiceCollection services)
    {
        // Replace removes the first registration of a service type. If it removed the temporary behavior, remove the one that the application meant.
        // The marker distinguishes that call from code that removes all behaviors, or all but some of its own. It also limits the
        // correction to behaviors that were registered before it, because the intended target of the call is otherwise unknown.
        var wasReplaced = HasOpenBehavior(services, typeof(MarkerBehavior<,>)) && !HasOpenBehavior(services, outermostType);
        if (wasReplaced)
            services.Remove(services.First(IsOpenBehavior));

        foreach (var service in services.Where(service => service.IsImplementedByAny(outermostType) || IsMarker(service)).ToList())
            services.Remove(service);
    }

    private bool HasOpenBehavior(IServiceCollection services, Type implementation) =>
        services.Any(service => IsOpenBehavior(service) && service.ImplementationType == implementation);

    private bool IsOpenBehavior(ServiceDescriptor service) => service.ServiceType == serviceType && !service.IsKeyedService;

    private bool IsMarker(ServiceDescriptor service) => IsOpenBehavior(service) && service.ImplementationType == typeof(MarkerBehavior<,>);
}
