using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;
using RedisLocking.Testing;

namespace RedisLocking.EntityFrameworkCore.Tests.SetUp;

/// <summary>Tests the warning about a fence without a lock provider.</summary>
[Tier.Unit]
public sealed class LockProviderCheckTests(Databases databases) : LockedShopTest(databases, Provider.Sqlite)
{
    private int WarningCount => Log.CountEvent(LogEventIds.MissingLockProvider);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Fence_without_a_lock_provider_logs_a_warning_and_the_host_starts(bool hasAutomaticFence)
    {
        var builder = NewBuilder();
        builder.AddFence<ShopDb>(options => options.GuardOwnTransactions = hasAutomaticFence);

        await RunAsync(builder.Build());

        WarningCount.ShouldBe(1);
    }

    [Fact]
    public async Task Multiple_contexts_get_one_warning()
    {
        var builder = NewBuilder();
        builder.Services.AddFence<ShopDb>().AddFence<ModuleDb>().AddDbContext<ModuleDb>(Database.Configure);

        await RunAsync(builder.Build());

        WarningCount.ShouldBe(1);
        Log.Count("ShopDb and ModuleDb, but no lock provider").ShouldBe(1);
    }

    [Theory]
    [InlineData("provider")]
    [InlineData("keyed provider")]
    [InlineData("provider under its own type")]
    [InlineData("provider that must not be created")]
    [InlineData("test locks")]
    [InlineData("suppression")]
    public async Task Host_with_a_lock_provider_or_a_suppression_logs_no_warning(string setup)
    {
        var builder = NewBuilder();
        builder.AddFence<ShopDb>(options =>
        {
            if (setup == "suppression")
                options.SuppressStartupWarnings<ShopDb>();
        });
        _ = setup switch
        {
            "provider" => builder.Services.AddInMemoryLocking(),
            "keyed provider" => builder.Services.AddKeyedInMemoryLocking("orders"),
            "provider under its own type" => builder.Services.AddSingleton(_ => new TestLocks()),
            "provider that must not be created" => builder.Services.AddSingleton<ILockProvider>(_ => throw new InvalidOperationException("Created.")),
            "test locks" => builder.Services.AddTestLocking(),
            _ => builder.Services,
        };

        await RunAsync(builder.Build());

        WarningCount.ShouldBe(0);
    }

    [Fact]
    public async Task Provider_that_only_the_container_knows_logs_no_warning()
    {
        var builder = NewBuilder();
        builder.AddFence<ShopDb>();
        builder.ConfigureContainer(new SeparateContainerFactory(), container => container.AddInMemoryLocking());

        await RunAsync(builder.Build());

        WarningCount.ShouldBe(0);
    }

    [Fact]
    public async Task Test_server_without_a_lock_provider_logs_no_warning()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseTestServer();
        builder.Services.AddSingleton<ILoggerFactory>(Log).AddDbContext<ShopDb>(Database.Configure).AddFence<ShopDb>();

        await RunAsync(builder.Build());

        WarningCount.ShouldBe(0);
    }

    // The EF Core tools build the host and create the context in this way.
    [Fact]
    public void Host_that_is_never_started_logs_no_warning()
    {
        var builder = NewBuilder();
        builder.AddFence<ShopDb>();
        using var host = builder.Build();
        using var scope = host.Services.CreateScope();

        scope.ServiceProvider.GetRequiredService<ShopDb>().Database.GenerateCreateScript().ShouldContain("lock_fence");

        WarningCount.ShouldBe(0);
    }

    private static async Task RunAsync(IHost host)
    {
        using (host)
        {
            await host.StartAsync();
            await host.StopAsync();
        }
    }

    private HostApplicationBuilder NewBuilder()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddSingleton<ILoggerFactory>(Log).AddDbContext<ShopDb>(Database.Configure);
        return builder;
    }

    /// <summary>Simulates a container such as Autofac, whose own registrations don't appear in the application's service collection.</summary>
    private sealed class SeparateContainerFactory : IServiceProviderFactory<IServiceCollection>
    {
        public IServiceCollection CreateBuilder(IServiceCollection services) => new ServiceCollection().Add(services);

        public IServiceProvider CreateServiceProvider(IServiceCollection containerBuilder) => containerBuilder.BuildServiceProvider();
    }
}
