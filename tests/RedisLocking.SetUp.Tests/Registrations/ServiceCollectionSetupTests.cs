using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.SetUp.Tests.Registrations;

/// <summary>Tests <c>AddRedisLocks</c> in applications that can't call it on a host builder.</summary>
[Tier.System]
public sealed class ServiceCollectionSetupTests
{
    [Fact]
    public async Task AddRedisLocks_in_a_Startup_class_locks_endpoints_in_the_generic_host()
    {
        using var host = new HostBuilder().ConfigureWebHost(web => UseStartup(web)).Build();
        await host.StartAsync();

        await ShouldLockAsync(host.Services);
    }

    [Fact]
    [Obsolete("WebHost is obsolete, but existing applications use it.")]
    public async Task AddRedisLocks_in_a_Startup_class_locks_endpoints_in_WebHost()
    {
        using var host = UseStartup(new WebHostBuilder()).Build();
        await host.StartAsync();

        await ShouldLockAsync(host.Services);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Provider_without_a_host_needs_a_connection_string_from_the_configuration_or_the_callback(bool usesConfiguration)
    {
        await using var incomplete = new ServiceCollection().AddRedisLocks().BuildServiceProvider();
        var message = Should.Throw<InvalidOperationException>(incomplete.GetRequiredService<ILockProvider>).Message;
        message.ShouldContain("Without a host, register");
        message.ShouldContain("AddRedisLocks(\"Cache\")");
        message.ShouldContain("AddRedisLocks(connectionName: null)");

        await using var redis = await RedisServer.StartAsync();
        var address = $"{redis.ConnectionString},connectTimeout=60000";
        using var configuration = new ConfigurationManager { ["ConnectionStrings:Redis"] = address };
        var services = usesConfiguration
            ? new ServiceCollection().AddSingleton<IConfiguration>(configuration).AddRedisLocks()
            : new ServiceCollection().AddRedisLocks(configure: options => options.ConnectionString = address);
        services.Configure<RedisLockOptions>(options => options.OperationDeadline = TimeSpan.FromSeconds(20));
        await using var provider = services.BuildServiceProvider();

        await using var lease = await provider.GetRequiredService<ILockProvider>().Mutex("order").TryAcquireAsync();
        lease.ShouldNotBeNull();
        provider.GetRequiredService<IOptions<LockPolicies>>().Value.AcceptAnyValue.ShouldBeTrue();
    }

    private static IWebHostBuilder UseStartup(IWebHostBuilder web) => web.UseKestrel().UseUrls("http://127.0.0.1:0").UseStartup<Startup>();

    private static async Task ShouldLockAsync(IServiceProvider services)
    {
        var address = new Uri(services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.Single());
        using var http = new HttpClient();
        using var accepted = await http.PostAsync(address, content: null);
        using var otherHolder = services.GetRequiredService<TestLocks>().Hold("order");
        using var rejected = await http.PostAsync(address, content: null);

        accepted.StatusCode.ShouldBe(HttpStatusCode.OK);
        rejected.StatusCode.ShouldBe(HttpStatusCode.Conflict);
    }

    private sealed class Startup
    {
        private readonly string _response = "paid";

        public static void ConfigureServices(IServiceCollection services) => services.AddRouting().AddRedisLocks().AddTestLocking();

        public void Configure(IApplicationBuilder app) => app.UseRouting().UseEndpoints(routes => routes.MapPost("/", [Locked("order")] () => _response));
    }
}
