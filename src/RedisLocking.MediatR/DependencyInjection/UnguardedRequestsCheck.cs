using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RedisLocking.Core.Attributes.SetUp;
using RedisLocking.Pipeline;
using RedisLocking.Requests;

namespace RedisLocking.DependencyInjection;

/// <summary>
/// Causes startup to fail if a locked request has neither a locking behavior nor a guard. That happens if its assembly was loaded late or the
/// application removed the behavior.
/// </summary>
internal sealed class UnguardedRequestsCheck(IServiceCollection registrations, IServiceProvider services) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        var guarded = registrations
            .Where(service => service.IsImplementedByAny(
                typeof(OutermostBehavior<,>), typeof(OutermostStreamBehavior<,>), typeof(LockingBehavior<,>), typeof(LockingStreamBehavior<,>)))
            .Select(service => service.ServiceType)
            .ToHashSet();
        AttributeWithoutReader.ThrowIfUnhandled(services,
            from service in registrations
            where RegisteredRequest.IsHandler(service.ServiceType) && service.ServiceType.IsConstructedGenericType
            let request = service.ServiceType.GenericTypeArguments[0]
            where !RegisteredRequest.GetBehaviorServiceTypes(request).All(IsGuarded)
            select AttributeWithoutReader.ForRequest(request));
        return Task.CompletedTask;

        bool IsGuarded(Type behavior) => guarded.Contains(behavior) || guarded.Contains(behavior.GetGenericTypeDefinition());
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
