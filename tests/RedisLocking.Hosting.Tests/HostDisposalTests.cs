using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests;

[Tier.Unit]
public sealed class HostDisposalTests
{
    [Fact]
    public async Task Elected_service_completes_without_an_error_if_the_host_is_disposed_without_StopAsync()
    {
        using var log = new RecordedLog(LogLevel.Error);
        var run = new BillingRun();
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddSingleton<ILoggerFactory>(log).AddSingleton(run).AddInMemoryLocking();
        builder.Services.AddLeaderElectedService<BillingRun>("billing");
        builder.Services.AddHostedService<DisposalGate>();
        var host = builder.Build();

        // The container disposes in reverse order of creation: the provider, the gate, and then the elected service.
        var hostedServices = host.Services.GetServices<IHostedService>().ToList();
        var gate = hostedServices.OfType<DisposalGate>().Single();
        await host.StartAsync();
        gate.Awaited = hostedServices.OfType<BackgroundService>().Single().ExecuteTask!;
        await Eventually.BecomesTrueAsync(() => run.IsRunning, "the service is elected");

        await ((IAsyncDisposable)host).DisposeAsync();

        gate.Awaited.IsCompletedSuccessfully.ShouldBeTrue();
        log.Lines.ShouldBeEmpty();
    }

    /// <summary>Delays the disposal of the services that were created before it, so that the elected service isn't canceled in time.</summary>
    private sealed class DisposalGate : IHostedService, IAsyncDisposable
    {
        public Task Awaited { get; set; } = Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public async ValueTask DisposeAsync() => await Awaited.WithTestTimeout();
    }
}
