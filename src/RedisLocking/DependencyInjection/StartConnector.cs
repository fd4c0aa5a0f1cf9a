using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using RedisLocking.Core.Attributes.SetUp;
using RedisLocking.Scripting;

namespace RedisLocking.DependencyInjection;

/// <summary>Connects to Redis when the host starts, because connecting can take the whole deadline of the first call on a busy machine.</summary>
/// <remarks>
/// It asks the container for each service as the application would, and connects what the registrations of this library have created for
/// that. So it connects a provider that the application has wrapped, and never one that it has replaced. It reports no failure, because
/// the application may never use the service. Its first call tries again, and throws.
/// </remarks>
internal sealed class StartConnector(IServiceProvider services) : IHostedService
{
    // The start goes on after this time, and so does the connecting. It is real time, because an injected clock may stand still.
    private static readonly TimeSpan LongestDelay = TimeSpan.FromSeconds(3);

    /// <summary>Lets the host create the service when it starts. The factory of the service must call <see cref="Track"/>.</summary>
    public static void Add<TService>(IServiceCollection services, object? key)
    {
        services.TryAddSingleton(static _ => new Created());
        services.AddSingleton(new Wanted(provider => key is null ? provider.GetService<TService>() : provider.GetKeyedService<TService>(key)));
        services.AddHostedService<StartConnector>();
    }

    /// <summary>Records a service that a registration has created, and returns it.</summary>
    public static TService Track<TService>(IServiceProvider services, TService created)
    {
        if (created is IHasConnections connections)
            services.GetService<Created>()?.Services.Enqueue(connections);
        return created;
    }

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (BuildTime.IsNow)
            return;

        // On the thread pool, because a factory of the application may block while it connects.
        var connecting = Task.WhenAll(services.GetServices<Wanted>().Select(wanted => TryAsync(Task.Run(() => ConnectAsync(wanted), cancellationToken))));
        await TryAsync(connecting.WaitAsync(LongestDelay, TimeProvider.System, cancellationToken)).ConfigureAwait(false);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static async Task TryAsync(Task step) => await step.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private static async Task ConnectAsync(ScriptRunner runner)
    {
        // If the server has refused the connection, the start need not wait for it.
        if ((await runner.Connection.OpenAsync().ConfigureAwait(false)).IsConnected)
            await runner.OpenAsync(runner.Clock.Now + LongestDelay).ConfigureAwait(false);
    }

    private Task ConnectAsync(Wanted wanted)
    {
        wanted.Resolve(services);
        List<Task> connecting = [];
        var created = services.GetRequiredService<Created>().Services;
        while (created.TryDequeue(out var one))
            connecting.AddRange(one.Runners.Select(ConnectAsync));
        return Task.WhenAll(connecting);
    }

    private sealed record Wanted(Func<IServiceProvider, object?> Resolve);

    /// <summary>The services of one container that are not connected yet.</summary>
    private sealed class Created
    {
        public ConcurrentQueue<IHasConnections> Services { get; } = new();
    }
}
