using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RedisLocking.Core.Attributes.Messages;
using RedisLocking.Core.Attributes.SetUp;

namespace RedisLocking.Core.Attributes.Providers;

/// <summary>
/// Fails startup if <c>[Locked]</c> is used where no installed package enforces it. The compiler accepts such code, because the attribute is
/// available even if the package that enforces it isn't installed.
/// </summary>
/// <param name="services">The application's services.</param>
/// <param name="beforeStart">The attributes to report before any hosted service starts. The sequence is evaluated at that point.</param>
/// <param name="afterStart">The attributes to report after the host has started, because endpoints don't exist before then.</param>
internal sealed class UnreadAttributesCheck(
    IServiceProvider services, IEnumerable<UnenforcedAttributeUsage> beforeStart, IEnumerable<UnenforcedAttributeUsage> afterStart) : IHostedLifecycleService
{
    public static void AddForEndpoints(IServiceCollection services) =>
        services.AddSingleton<IHostedService>(static provider => new UnreadAttributesCheck(provider, beforeStart: [], afterStart: FindOnEndpoints(provider)));

    public static void AddForRequests(IServiceCollection services) =>
        services.AddSingleton<IHostedService>(provider => new UnreadAttributesCheck(provider, beforeStart: FindOnRequests(services, provider), afterStart: []));

    public static void AddForServices(IServiceCollection services) =>
        services.AddSingleton<IHostedService>(
            provider => new UnreadAttributesCheck(provider, beforeStart: [], afterStart: LockedServices.Find(services, GetEndpointMetadata(provider))));

    public Task StartingAsync(CancellationToken cancellationToken) => ThrowIfUnenforcedAsync(beforeStart);

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => ThrowIfUnenforcedAsync(afterStart);

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private Task ThrowIfUnenforcedAsync(IEnumerable<UnenforcedAttributeUsage> attributes)
    {
        UnenforcedAttributeUsage.ThrowIfUnenforced(services, attributes);
        return Task.CompletedTask;
    }

    // Uses reflection, because this package doesn't reference ASP.NET Core.
    private static IEnumerable<(object Endpoint, object Item)> GetEndpointMetadata(IServiceProvider services)
    {
        var endpointsProperty = Type.GetType("Microsoft.AspNetCore.Routing.EndpointDataSource, Microsoft.AspNetCore.Routing")?.GetProperty("Endpoints");
        var metadataProperty = Type.GetType("Microsoft.AspNetCore.Http.Endpoint, Microsoft.AspNetCore.Http.Abstractions")?.GetProperty("Metadata");
        if (endpointsProperty is null || metadataProperty is null)
            yield break;

        var dataSource = services.GetService(endpointsProperty.DeclaringType!);
        if (dataSource is null)
            yield break;

        foreach (var endpoint in (IEnumerable<object>)endpointsProperty.GetValue(dataSource)!)
        {
            foreach (var item in (IEnumerable<object>)metadataProperty.GetValue(endpoint)!)
                yield return (endpoint, item);
        }
    }

    private static IEnumerable<UnenforcedAttributeUsage> FindOnEndpoints(IServiceProvider services) =>
        from entry in GetEndpointMetadata(services)
        where entry.Item is LockedAttribute or IFencedWork
        let name = entry.Item is IFencedWork ? UnenforcedAttributeUsage.Fenced : UnenforcedAttributeUsage.Locked
        select UnenforcedAttributeUsage.ForEndpoint(name, entry.Endpoint, FormatRemedy(services, "RedisLocking.AspNetCore"));

    private static IEnumerable<UnenforcedAttributeUsage> FindOnRequests(IServiceCollection registrations, IServiceProvider services) =>
        from registration in registrations
        let handler = registration.ServiceType
        where handler is { IsConstructedGenericType: true, Namespace: "MediatR" }
        where handler.Name is "IRequestHandler`1" or "IRequestHandler`2" or "IStreamRequestHandler`2"
        let request = handler.GenericTypeArguments[0]
        where request.HasLock()
        select UnenforcedAttributeUsage.ForRequest(request, FormatRemedy(services, "RedisLocking.MediatR"));

    // AddRedisLocks enables each installed adapter, so an application that already calls it needs only the package.
    private static string FormatRemedy(IServiceProvider services, string package) =>
        RecommendedSetUp.IsRegistered(services) ? $"Add the package {package}." : $"{UnenforcedAttributeUsage.SetupRemedy} Also add the package {package}.";
}
