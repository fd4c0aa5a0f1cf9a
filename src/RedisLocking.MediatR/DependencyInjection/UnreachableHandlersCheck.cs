using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Requests.SetUp;
using RedisLocking.Diagnostics;
using RedisLocking.Requests;

namespace RedisLocking.DependencyInjection;

/// <summary>Logs a warning at startup for locked requests that have a handler class, but no handler in the host's container.</summary>
/// <remarks>Such a handler is probably registered in another container, whose pipeline doesn't include the locking behavior.</remarks>
internal sealed class UnreachableHandlersCheck(IServiceProvider services) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        var requests = FindUnreachableRequests();
        if (requests.Count > 0 && !ApplicationReaders.AreDeclared(AttributePlaces.MediatRRequests))
            services.GetService<ILoggerFactory>()?.CreateLogger(RequestLog.Category).HandlersOutsideHost(string.Join(", ", requests));
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private List<string> FindUnreachableRequests()
    {
        if (services.GetService<IServiceProviderIsService>() is not { } container)
            return [];

        var unregistered = LoadedTypes.GetLockCandidates()
            .SelectMany(RegisteredRequest.GetHandlerServiceTypes)
            .Where(handler => !container.IsService(handler))
            .ToHashSet();
        if (unregistered.Count == 0)
            return [];

        // A locked request without any handler class is a contract that another application handles.
        var unreachable = LoadedTypes.GetHandlerCandidates()
            .Where(static type => !type.IsAbstract)
            .SelectMany(static type => type.GetInterfaces())
            .Where(unregistered.Contains);
        var requests = unreachable.Select(static handler => handler.GenericTypeArguments[0].FullName!);
        return [.. requests.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
    }
}
