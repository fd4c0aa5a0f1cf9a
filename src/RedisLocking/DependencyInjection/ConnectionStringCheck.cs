using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.Core.Attributes.SetUp;

namespace RedisLocking.DependencyInjection;

/// <summary>
/// Makes the application fail to start if it has no connection string, unless it has replaced the provider. A host with a test server is exempt,
/// because the test might never use a lock. A host that only generates an API document at build time is also exempt.
/// </summary>
internal sealed class ConnectionStringCheck(IServiceProvider services, IOptionsMonitor<RedisLockOptions> options) : StartupCheck
{
    public static InvalidOperationException CreateMissingException(string name) => ProviderCreation.CreateMissingConnectionError(
        $"RedisLocking has no Redis connection configured: ConnectionStrings:{name} is missing. Set it to a value such as localhost:6379, "
        + $"either in appsettings.json or with the environment variable ConnectionStrings__{name}. "
        + "Without a host, register an IConfiguration, or set options.ConnectionString in AddRedisLocks. "
        + "In a test, call services.AddTestLocking() from the RedisLocking.Testing package.");

    // A provider that replaces the Redis provider might not be available until the previous hosted services have started.
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        if (MustCheckProvider())
            _ = services.GetService<ILockProvider>();
        return Task.CompletedTask;
    }

    protected override void Check()
    {
        if (MustCheckProvider())
            _ = ProviderCreation.TryCreateEarly(services, key: null); // This throws only if the Redis provider is still the registered one.
    }

    private bool MustCheckProvider()
    {
        var isMissing = options.CurrentValue is { ConnectionString: null, Quorum.Count: 0 };
        return isMissing && !BuildTime.IsGeneratingDocument && !TestHost.HasTestServer(services);
    }
}
