using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using RedisLocking.Connections;
using RedisLocking.Core.Requests.SetUp;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.DependencyInjection;

/// <summary>Connects to Redis at startup, because on a busy machine, connecting can use up the entire deadline of the first call.</summary>
/// <remarks>
/// This class resolves each service as the application would, and connects the instances that this library's registrations created as a result.
/// It therefore connects a provider that the application has wrapped, but never one that it has replaced. A failure doesn't prevent startup,
/// because the application might never use the service. The application's first call tries again, and throws if that fails.
/// </remarks>
internal sealed class StartupConnector(IServiceProvider services) : IHostedService
{
    // After this time, startup continues and connecting proceeds in the background. This is real time, because an injected clock might be frozen.
    private static readonly TimeSpan MaxStartupDelay = TimeSpan.FromSeconds(3);

    private readonly ReachabilityCheck _reachability = new(ReachabilityCheck.DefaultInterval);

    /// <summary>Makes the host create the service at startup. The factory of the service must call <see cref="Track"/>.</summary>
    public static void Add<TService>(IServiceCollection services, object? key)
    {
        services.TryAddSingleton(static _ => new CreatedServices());
        services.AddSingleton(new StartupService(Resolve));
        services.AddHostedService<StartupConnector>();

        object? Resolve(IServiceProvider provider) => key is null ? provider.GetService<TService>() : provider.GetKeyedService<TService>(key);
    }

    /// <summary>Records a service that a registration has created, and returns it.</summary>
    public static TService Track<TService>(IServiceProvider services, TService created)
    {
        if (created is IHasConnections connections)
            services.GetService<CreatedServices>()?.Services.Enqueue(connections);
        return created;
    }

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (BuildTime.IsGeneratingDocument)
            return;

        List<Task> attempts = [];
        foreach (var startupService in services.GetServices<StartupService>())
        {
            // Use the thread pool, because the application's factory might block while it connects.
            var attempt = Task.Run(() => ResolveAndConnectAsync(startupService), cancellationToken);
            attempts.Add(IgnoreFailureAsync(attempt));
        }

        var connecting = Task.WhenAll(attempts);
        await IgnoreFailureAsync(connecting.WaitAsync(MaxStartupDelay, TimeProvider.System, cancellationToken)).ConfigureAwait(false);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static async Task IgnoreFailureAsync(Task step) => await step.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task ConnectAsync(ScriptRunner runner)
    {
        _reachability.RunAsync(runner.Connection).IgnoreFailure();

        // If the first attempt to connect failed, startup doesn't wait for another one.
        var client = await runner.Connection.OpenAsync().ConfigureAwait(false);
        if (client.IsConnected)
            await runner.OpenAsync(runner.Clock.Now + MaxStartupDelay).ConfigureAwait(false);
    }

    private Task ResolveAndConnectAsync(StartupService startupService)
    {
        // The result might be the application's wrapper. The instances to connect are those that its factories pass to Track.
        _ = startupService.Resolve(services);
        List<Task> connecting = [];
        var created = services.GetRequiredService<CreatedServices>().Services;
        while (created.TryDequeue(out var service))
            connecting.AddRange(service.Runners.Select(ConnectAsync));
        return Task.WhenAll(connecting);
    }

    /// <summary>Represents a service that is resolved at startup.</summary>
    private sealed record StartupService(Func<IServiceProvider, object?> Resolve);

    /// <summary>Holds the services of one container that aren't connected yet.</summary>
    private sealed class CreatedServices
    {
        public ConcurrentQueue<IHasConnections> Services { get; } = new();
    }
}
