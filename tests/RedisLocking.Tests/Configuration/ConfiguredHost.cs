using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Configuration;

/// <summary>An application with an in-memory configuration that a test can reload. It connects only when a lock is acquired.</summary>
internal sealed class ConfiguredHost : IAsyncDisposable
{
    private readonly IHost _host;
    private readonly ConfigurationManager _configuration;

    /// <param name="settings">The settings, each as <c>key=value</c>.</param>
    /// <param name="register">Registers the provider. The default calls <c>AddRedisLocks</c>.</param>
    public ConfiguredHost(string[] settings, Action<HostApplicationBuilder>? register = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        _configuration = builder.Configuration;
        _configuration.AddInMemoryCollection();
        Set(settings);
        builder.Services.AddSingleton<ILoggerFactory>(Log);
        register ??= static host => host.AddRedisLocks();
        register(builder);
        _host = builder.Build();
    }

    public RecordedLog Log { get; } = new(LogLevel.Warning);

    public IServiceProvider Services => _host.Services;

    public RedisLockOptions Options => Services.GetRequiredService<IOptionsMonitor<RedisLockOptions>>().CurrentValue;

    /// <summary>Resolves the provider, which logs the warnings about its settings.</summary>
    public ILockProvider GetProvider() => Services.GetRequiredService<ILockProvider>();

    /// <summary>Validates the options as the host does at startup, without connecting.</summary>
    public void Validate() => Services.GetRequiredService<IAsyncStartupValidator>().ValidateAsync(CancellationToken.None).GetAwaiter().GetResult();

    public void Reload(params string[] settings)
    {
        Set(settings);
        ((IConfigurationRoot)_configuration).Reload();
    }

    public ValueTask DisposeAsync() => ((IAsyncDisposable)_host).DisposeAsync();

    private void Set(string[] settings)
    {
        foreach (var setting in settings)
        {
            var keyAndValue = setting.Split('=', 2);
            _configuration[keyAndValue[0]] = keyAndValue[1];
        }
    }
}
