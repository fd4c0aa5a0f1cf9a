using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking.TestSupport;

namespace RedisLocking.InMemory.Tests.Development;

/// <summary>Verifies when development help is enabled.</summary>
[Tier.Unit]
public sealed class DevelopmentHostTests
{
    [Theory]
    [InlineData("Development", null, true)]
    [InlineData("Production", null, false)]
    [InlineData("Staging", true, true)]
    [InlineData("Development", false, false)]
    public void DevelopmentHelp_is_on_in_Development_unless_configured_otherwise(string environment, bool? configured, bool expected)
    {
        var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings { EnvironmentName = environment });
        builder.Services.AddInMemoryLocking(options => options.DevelopmentHelp = configured)
            .AddKeyedInMemoryLocking("other", options => options.DevelopmentHelp = configured);
        using var host = builder.Build();

        var options = host.Services.GetRequiredService<IOptionsMonitor<InMemoryLockOptions>>();

        options.CurrentValue.DevelopmentHelp.ShouldBe(expected);
        options.Get("other").DevelopmentHelp.ShouldBe(expected);
    }

    [Fact]
    public void DevelopmentHelp_is_off_without_a_host()
    {
        using var services = new ServiceCollection().AddInMemoryLocking().BuildServiceProvider();

        services.GetRequiredService<IOptions<InMemoryLockOptions>>().Value.DevelopmentHelp.ShouldBe(false);
        services.GetRequiredService<ILockProvider>().ShouldBeOfType<InMemoryLockProvider>();
    }

    [Fact]
    public async Task DevelopmentHelp_of_a_registered_provider_logs_to_the_registered_logger()
    {
        using var warnings = new RecordedLog(LogLevel.Warning);
        await using var services = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(warnings)
            .AddInMemoryLocking(options => options.DevelopmentHelp = true)
            .BuildServiceProvider();
        var locks = services.GetRequiredService<ILockProvider>();
        var wait = TimeSpan.FromMinutes(1);

        await locks.Mutex("a").RunAsync(wait, (_, _) => locks.Mutex("b").RunAsync(wait, (_, _) => Task.CompletedTask));
        await locks.Mutex("b").RunAsync(wait, (_, _) => locks.Mutex("a").RunAsync(wait, (_, _) => Task.CompletedTask));

        warnings.Lines.ShouldHaveSingleItem();
    }
}
