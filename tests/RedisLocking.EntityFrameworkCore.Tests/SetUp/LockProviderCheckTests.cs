using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;
using RedisLocking.Testing;

namespace RedisLocking.EntityFrameworkCore.Tests.SetUp;

/// <summary>Tests the startup check for a fence without a lock provider.</summary>
[Tier.Unit]
public sealed class LockProviderCheckTests(Databases databases) : LockedShopTest(databases, Provider.Sqlite)
{
    [Fact]
    public async Task Fence_without_a_lock_provider_fails_at_startup()
    {
        var builder = NewBuilder();
        builder.AddFence<ShopDb>();

        await ShouldRejectAsync(() => RunAsync(builder.Build()), "Call builder.AddRedisLocks()");
    }

    [Fact]
    public async Task Startup_error_lists_all_contexts()
    {
        var builder = NewBuilder();
        builder.Services.AddFence<ShopDb>().AddFence<ModuleDb>().AddDbContext<ModuleDb>(Database.Configure);

        await ShouldRejectAsync(() => RunAsync(builder.Build()), "ShopDb and ModuleDb, but no lock provider");
    }

    [Theory]
    [InlineData("provider")]
    [InlineData("keyed provider")]
    [InlineData("provider under its own type")]
    [InlineData("provider that must not be created")]
    [InlineData("test locks")]
    [InlineData("suppression")]
    public async Task Host_with_a_lock_provider_or_a_suppression_starts(string setup)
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

        await Should.NotThrowAsync(() => RunAsync(builder.Build()));
    }

    [Fact]
    public async Task Host_starts_with_a_provider_that_only_the_container_knows()
    {
        var builder = NewBuilder();
        builder.AddFence<ShopDb>();
        builder.ConfigureContainer(new SeparateContainerFactory(), container => container.AddInMemoryLocking());

        await Should.NotThrowAsync(() => RunAsync(builder.Build()));
    }

    [Fact]
    public async Task Test_server_without_a_lock_provider_starts()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseTestServer();
        builder.Services.AddSingleton<ILoggerFactory>(Log).AddDbContext<ShopDb>(Database.Configure).AddFence<ShopDb>();

        await Should.NotThrowAsync(() => RunAsync(builder.Build()));
    }

    // The EF Core tools build the host and create the context in this way.
    [Fact]
    public void Host_that_is_never_started_can_create_the_context()
    {
        var builder = NewBuilder();
        builder.AddFence<ShopDb>();
        using var host = builder.Build();
        using var scope = host.Services.CreateScope();

        scope.ServiceProvider.GetRequiredService<ShopDb>().Database.GenerateCreateScript().ShouldContain("lock_fence");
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
