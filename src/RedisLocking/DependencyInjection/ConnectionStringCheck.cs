using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RedisLocking.Core.Attributes.SetUp;

namespace RedisLocking.DependencyInjection;

/// <summary>Stops the start of an application that has no Redis, unless it has replaced the provider. A test may never need one.</summary>
internal sealed class ConnectionStringCheck(IServiceProvider services, IOptionsMonitor<RedisLockOptions> options) : IHostedService
{
    public static InvalidOperationException Missing(string name) => new(
        $"RedisLocking has no Redis: the configuration has no ConnectionStrings:{name}. Set it in appsettings.json, or as the environment variable "
        + $"ConnectionStrings__{name}, to a value such as localhost:6379. In a test, call services.AddTestLocking() of the package RedisLocking.Testing.");

    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (options.CurrentValue is { ConnectionString: null, Quorum.Count: 0 } && !BuildTime.IsNow && !TestHost.HasTestServer(services))
            _ = services.GetService<ILockProvider>(); // Only the factory of our provider throws.
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
