using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StackExchange.Redis;

namespace RedisLocking.Testing.Tests.DependencyInjection;

[Tier.Unit]
public sealed class InMemoryLocksInProductionTests
{
    // The Redis provider is replaced in every case, so nothing connects to this address.
    private const string Address = "127.0.0.1:1";

    [Fact]
    public async Task Startup_fails_if_in_memory_locks_replace_a_configured_Redis_although_nothing_injects_them()
    {
        using var host = CreateHost(Environments.Production, Address, services => services.AddRedisLocks().AddInMemoryLocking());

        var failure = await Should.ThrowAsync<InvalidOperationException>(() => host.StartAsync());

        failure.Message.ShouldContain("Call AddInMemoryLocking only in Development");
        failure.Message.ShouldContain("AddTestLocking");
    }

    [Fact]
    public async Task Startup_fails_if_in_memory_locks_replace_the_registered_client()
    {
        using var host = CreateHost(Environments.Production, connectionString: null, services => services
            .AddSingleton<IConnectionMultiplexer>(_ => throw new TimeoutException())
            .AddRedisLocks(connectionName: null)
            .AddInMemoryLocking());

        (await Should.ThrowAsync<InvalidOperationException>(() => host.StartAsync())).Message.ShouldContain("AddInMemoryLocking has replaced it");
    }

    [Theory]
    [InlineData("Production", null)]
    [InlineData("Development", Address)]
    public async Task In_memory_locks_are_used_outside_Production_or_without_a_connection_string(string environment, string? connectionString)
    {
        using var host = CreateHost(environment, connectionString, services => services.AddRedisLocks().AddInMemoryLocking());

        await host.StartAsync();

        host.Services.GetRequiredService<ILockProvider>().ShouldBeOfType<InMemoryLockProvider>();
    }

    [Fact]
    public async Task AddTestLocking_replaces_a_configured_Redis_in_Production()
    {
        using var host = CreateHost(Environments.Production, Address, services => services.AddRedisLocks().AddInMemoryLocking().AddTestLocking());

        await host.StartAsync();

        host.Services.GetRequiredService<ILockProvider>().ShouldBeOfType<TestLocks>();
    }

    [Fact]
    public async Task Startup_succeeds_if_a_later_provider_replaces_the_in_memory_locks()
    {
        using var later = new TestLocks();
        using var host = CreateHost(
            Environments.Production, Address, services => services.AddRedisLocks().AddInMemoryLocking().AddSingleton<ILockProvider>(later));

        await host.StartAsync();

        host.Services.GetRequiredService<ILockProvider>().ShouldBeSameAs(later);
    }

    private static IHost CreateHost(string environment, string? connectionString, Action<IServiceCollection> register)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = environment });
        builder.Configuration["ConnectionStrings:Redis"] = connectionString;
        register(builder.Services);
        return builder.Build();
    }
}
