using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RedisLocking.Core.Requests.SetUp;

namespace RedisLocking.DependencyInjection;

/// <summary>
/// Makes the application fail to start if it has no connection string, unless it has replaced the provider. A host with a test server is exempt,
/// because the test might never use a lock. A host that only generates an API document at build time is also exempt.
/// </summary>
internal sealed class ConnectionStringCheck(IServiceProvider services, IOptionsMonitor<RedisLockOptions> options) : IHostedService
{
    public static InvalidOperationException CreateMissingException(string name) => new(
        $"RedisLocking has no Redis connection configured: ConnectionStrings:{name} is missing. Set it to a value such as localhost:6379, "
        + $"either in appsettings.json or with the environment variable ConnectionStrings__{name}. "
        + "To use a connection string with a different name, such as ConnectionStrings:Cache, call AddRedisLocks(\"Cache\"). "
        + "To use a registered IConnectionMultiplexer, call AddRedisLocks(connectionName: null). "
        + "Without a host, register an IConfiguration, or set options.ConnectionString in AddRedisLocks. "
        + "In a test, call services.AddTestLocking() from the RedisLocking.Testing package.");

    public Task StartAsync(CancellationToken cancellationToken)
    {
        var isMissing = options.CurrentValue is { ConnectionString: null, Quorum.Count: 0 };
        var mustCheckProvider = isMissing && !BuildTime.IsGeneratingDocument && !TestHost.HasTestServer(services);
        if (mustCheckProvider)
            _ = services.GetService<ILockProvider>(); // This throws only if the Redis provider is still the registered one.
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
