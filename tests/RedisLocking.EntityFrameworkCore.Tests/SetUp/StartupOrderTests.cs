using Microsoft.Extensions.Hosting;

namespace RedisLocking.EntityFrameworkCore.Tests.SetUp;

/// <summary>Tests the order of the startup checks and the other hosted services. The web server is such a service.</summary>
[Tier.Unit]
public sealed class StartupOrderTests(Databases databases) : HostedShopTest(databases)
{
    [Theory]
    [InlineData("own options", true)]
    [InlineData("pool with an unsupported provider", false)]
    [InlineData("not registered", true)]
    public async Task Context_that_cannot_be_fenced_fails_startup_early_unless_EF_Core_registered_its_options(string problem, bool failsEarly)
    {
        var hasStarted = false;

        await Should.ThrowAsync<InvalidOperationException>(() => StartHostAsync(services =>
        {
            services.AddHostedService(_ => new StartupTask(() => hasStarted = true)).AddFence<ShopDb>();
            if (problem == "own options")
                services.AddScoped(_ => Database.NewShop());
            if (problem == "pool with an unsupported provider")
                services.AddDbContextPool<ShopDb>(options => options.UseInMemoryDatabase("shop").IgnoreManyProviders());
        }));

        hasStarted.ShouldBe(!failsEarly);
    }

    [Fact]
    public Task Context_that_depends_on_a_hosted_service_is_checked_after_that_service_has_started()
    {
        var isReady = false;

        return ShouldRejectAsync(
            () => StartHostAsync(services => services
                .AddHostedService(_ => new StartupTask(() => isReady = true))
                .AddScoped(_ => isReady ? Database.NewShop() : throw new InvalidOperationException("Not ready."))
                .AddFence<ShopDb>()),
            "does not use the options");
    }

    [Theory]
    [InlineData("scoped")]
    [InlineData("singleton")]
    [InlineData("pool")]
    [InlineData("factory")]
    public async Task Hosted_service_can_still_provide_the_connection_string_and_create_the_database(string registration)
    {
        var newDatabase = await Databases.NewAsync(Provider.Sqlite);
        string? connectionString = null;

        await StartHostAsync(services =>
        {
            services.AddHostedService(root => new StartupTask(() => CreateDatabase(root))).AddFence<ShopDb>();
            _ = registration switch
            {
                "scoped" => services.AddDbContext<ShopDb>(Configure),
                "singleton" => services.AddDbContext<ShopDb>(Configure, ServiceLifetime.Singleton),
                "pool" => services.AddDbContextPool<ShopDb>(Configure),
                _ => services.AddDbContextFactory<ShopDb>(Configure),
            };
        });
        await RunLockedAsync(() => Db.Add(new Product { Id = Id }).Context.SaveChangesAsync());

        (await DisposeAfterTest(newDatabase.NewShop()).Products.CountAsync()).ShouldBe(1);
        Warnings.ShouldBeEmpty();

        void Configure(DbContextOptionsBuilder options) => options.UseSqlite(connectionString).IgnoreManyProviders();

        void CreateDatabase(IServiceProvider root)
        {
            // The check of a fenced message can also run before the connection string is known.
            Fenced.CheckSetUp(root);
            connectionString = newDatabase.ConnectionString;
            using var scope = root.CreateScope();
            scope.ServiceProvider.GetRequiredService<ShopDb>().Database.EnsureCreated();
        }
    }

    [Fact]
    public async Task Hosted_service_after_AddFence_can_provide_the_connection_string_of_an_unfenced_pool()
    {
        var connectionString = "Data Source=default.db";

        await StartHostAsync(services => AddFenced<ShopDb>(services)
            .AddDbContextPool<StartupCheckTests.OtherTableDb>(options => options.UseSqlite(connectionString).IgnoreManyProviders())
            .AddHostedService(_ => new StartupTask(() => connectionString = "Data Source=reports.db")));

        Scope.GetRequiredService<StartupCheckTests.OtherTableDb>().Database.GetConnectionString().ShouldBe("Data Source=reports.db");
    }

    private sealed class StartupTask(Action run) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            run();
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
