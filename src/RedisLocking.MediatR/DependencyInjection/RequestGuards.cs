using MediatR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Pipeline;

namespace RedisLocking.DependencyInjection;

/// <summary>Registers what refuses a locked request that nothing locks. The providers call it by its name (<c>AttributeGuards</c>).</summary>
internal static class RequestGuards
{
    public static void Add(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(MissingBehaviors)))
            return;

        services.AddSingleton(provider => new MissingBehaviors(services, provider, supplies: false));

        // The behavior that was registered first is the outermost.
        services.Insert(0, ServiceDescriptor.Transient(typeof(IPipelineBehavior<,>), typeof(OutermostBehavior<,>)));
        services.Insert(0, ServiceDescriptor.Transient(typeof(IStreamPipelineBehavior<,>), typeof(OutermostStreamBehavior<,>)));
    }
}
