using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RedisLocking.Core.Attributes.Messages;
using RedisLocking.Core.Attributes.SetUp;

namespace RedisLocking.Core.Attributes.Providers;

/// <summary>
/// Fails startup if <c>[Locked]</c> is used where no installed package enforces it. Such an application compiles, because the attribute is available
/// through every package.
/// </summary>
/// <param name="services">The application's services.</param>
/// <param name="beforeStart">The attributes to report before any hosted service starts. The sequence is evaluated at that point.</param>
/// <param name="afterStart">The attributes to report after the host has started, because endpoints don't exist before then.</param>
internal sealed class UnreadAttributesCheck(
    IServiceProvider services, IEnumerable<AttributeWithoutReader> beforeStart, IEnumerable<AttributeWithoutReader> afterStart) : IHostedLifecycleService
{
    public static void AddForEndpoints(IServiceCollection services) =>
        services.AddSingleton<IHostedService>(static provider => new UnreadAttributesCheck(provider, [], OnEndpoints(provider)));

    public static void AddForRequests(IServiceCollection services) =>
        services.AddSingleton<IHostedService>(provider => new UnreadAttributesCheck(provider, OnRequests(services, provider), []));

    public static void AddForServices(IServiceCollection services) =>
        services.AddSingleton<IHostedService>(
            provider => new UnreadAttributesCheck(provider, [], LockedServices.Find(services, MetadataOfEndpoints(provider))));

    public Task StartingAsync(CancellationToken cancellationToken) => RefuseAsync(beforeStart);

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => RefuseAsync(afterStart);

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private Task RefuseAsync(IEnumerable<AttributeWithoutReader> attributes)
    {
        AttributeWithoutReader.Refuse(services, attributes);
        return Task.CompletedTask;
    }

    private static IEnumerable<(object Endpoint, object Item)> MetadataOfEndpoints(IServiceProvider services)
    {
        var endpoints = Type.GetType("Microsoft.AspNetCore.Routing.EndpointDataSource, Microsoft.AspNetCore.Routing")?.GetProperty("Endpoints");
        var metadata = Type.GetType("Microsoft.AspNetCore.Http.Endpoint, Microsoft.AspNetCore.Http.Abstractions")?.GetProperty("Metadata");
        if (endpoints is null || metadata is null || services.GetService(endpoints.DeclaringType!) is not { } source)
            yield break;

        foreach (var endpoint in (IEnumerable<object>)endpoints.GetValue(source)!)
        {
            foreach (var item in (IEnumerable<object>)metadata.GetValue(endpoint)!)
                yield return (endpoint, item);
        }
    }

    private static IEnumerable<AttributeWithoutReader> OnEndpoints(IServiceProvider services) =>
        from one in MetadataOfEndpoints(services)
        where one.Item is LockedAttribute or IFencedWork
        let name = one.Item is IFencedWork ? AttributeWithoutReader.Fenced : AttributeWithoutReader.Locked
        select AttributeWithoutReader.OnEndpoint(name, one.Endpoint, Remedy(services, AttributeWithoutReader.AddEndpoints, "RedisLocking.AspNetCore"));

    private static IEnumerable<AttributeWithoutReader> OnRequests(IServiceCollection registrations, IServiceProvider services) =>
        from registration in registrations
        let handler = registration.ServiceType
        where handler is { IsConstructedGenericType: true, Namespace: "MediatR" }
        where handler.Name is "IRequestHandler`1" or "IRequestHandler`2" or "IStreamRequestHandler`2"
        let request = handler.GenericTypeArguments[0]
        where request.HasLock()
        select AttributeWithoutReader.OnRequest(request, Remedy(services, AttributeWithoutReader.AddRequests, "RedisLocking.MediatR"));

    private static string Remedy(IServiceProvider services, string call, string package) =>
        RecommendedSetUp.IsIn(services) ? $"Add the package {package}." : $"{call} Both require the package {package}.";
}
