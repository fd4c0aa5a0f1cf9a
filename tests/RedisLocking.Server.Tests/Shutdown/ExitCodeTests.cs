using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Shutdown;

[Tier.Unit]
public sealed class ExitCodeTests : IDisposable
{
    private static readonly string[] Settings =
        ["--urls=http://127.0.0.1:0", "--Logging:LogLevel:Default=None", "--Service:AllowInMemory=true", "--environment=Development"];

    private readonly StringWriter _errors = new();

    public void Dispose() => _errors.Dispose();

    [Fact]
    public async Task Service_exits_with_0_after_a_graceful_shutdown()
    {
        var exitCode = await RunAsync(afterStartup: lifetime => lifetime.StopApplication());

        exitCode.ShouldBe(0);
        _errors.ToString().ShouldBeEmpty();
    }

    [Fact]
    public async Task Service_exits_with_70_if_a_background_service_fails()
    {
        var exitCode = await RunAsync(afterStartup: _ => throw new InvalidOperationException("Simulated failure."));

        exitCode.ShouldBe(70);
        _errors.ToString().ShouldContain("Simulated failure.");
    }

    [Fact]
    public async Task Service_exits_with_70_if_its_port_is_in_use()
    {
        using var listener = new TcpListener(IPAddress.Loopback, port: 0);
        listener.Start();

        var exitCode = await Program.RunServiceAsync([.. Settings, $"--urls=http://{listener.LocalEndpoint}"], _errors).WithTestTimeout();

        exitCode.ShouldBe(70);
        _errors.ToString().ShouldContain($"{listener.LocalEndpoint}");
    }

    private Task<int> RunAsync(Action<IHostApplicationLifetime> afterStartup)
    {
        return Program.RunServiceAsync(Settings, _errors, services => services.AddHostedService(CreateWorker)).WithTestTimeout();

        Worker CreateWorker(IServiceProvider provider) => new(provider.GetRequiredService<IHostApplicationLifetime>(), afterStartup);
    }

    private sealed class Worker(IHostApplicationLifetime lifetime, Action<IHostApplicationLifetime> afterStartup) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await Task.Delay(Timeout.Infinite, lifetime.ApplicationStarted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            afterStartup(lifetime);
        }
    }
}
