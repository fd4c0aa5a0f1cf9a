using Microsoft.Extensions.Logging;
using RedisLocking.EntityFrameworkCore.SetUp;
using RedisLocking.EntityFrameworkCore.Tests.OwnTransactions;

namespace RedisLocking.EntityFrameworkCore.Tests.SetUp;

/// <summary>Tests when an unmet precondition of the fence is reported at startup.</summary>
[Tier.Unit]
public sealed class StartupCheckTests(Databases databases) : LockedShopTest(databases, Provider.Sqlite)
{
    // Excludes the warning about other connections, because the test assembly itself opens connections outside of EF Core.
    private int ReportCount => Log.Lines.Count - Log.CountEvent(LogEventIds.OtherConnections);

    [Fact]
    public async Task Application_with_one_context_gets_no_warning()
    {
        await CheckAsync(AddFencedContext<ShopDb>(NewServices()));

        ReportCount.ShouldBe(0);
    }

    [Fact]
    public async Task Unfenced_context_on_the_same_database_is_reported_once_for_multiple_fences()
    {
        var services = NewServices();
        AddFencedContext<ShopDb>(services);
        AddFencedContext<ModuleDb>(services);
        services.AddDbContext<ReportDb>(Database.Configure);

        await CheckAsync(services);

        ReportCount.ShouldBe(1);
        Log.CountEvent(LogEventIds.UnfencedContext).ShouldBe(1);
        Log.Count("ReportDb isn't fenced").ShouldBe(1);

        // The warning about other connections is also logged only once.
        Log.Count($"{typeof(ShopDb).Assembly.GetName().Name} uses").ShouldBe(1);
    }

    [Theory]
    [InlineData("other database")]
    [InlineData("other provider")]
    [InlineData("suppressed")]
    [InlineData("base class")]
    public async Task Context_that_needs_no_fence_is_not_reported(string reason)
    {
        var services = AddFencedContext<ShopDb>(NewServices(), options =>
        {
            if (reason == "suppressed")
                options.SuppressStartupWarnings<ReportDb>();
        });
        _ = reason switch
        {
            "other database" => services.AddDbContext<ReportDb>(options => options.UseSqlite("Data Source=reports.db")),
            "other provider" => services.AddDbContext<ReportDb>(options => options.UseInMemoryDatabase("reports")),
            "base class" => services.AddScoped<DbContext>(scope => scope.GetRequiredService<ShopDb>()),
            _ => services.AddDbContext<ReportDb>(Database.Configure),
        };

        await CheckAsync(services);

        ReportCount.ShouldBe(0);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public async Task Separate_fence_tables_are_reported_unless_both_contexts_record_on_acquire(bool recordsOnAcquire, int expectedWarnings)
    {
        var services = AddFencedContext<ShopDb>(NewServices(), options => options.RecordTokenOnAcquire = recordsOnAcquire);

        await CheckAsync(AddFencedContext<OtherTableDb>(services, options => options.RecordTokenOnAcquire = recordsOnAcquire));

        Log.CountEvent(LogEventIds.SeparateFenceTables).ShouldBe(expectedWarnings);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public async Task Constructor_without_options_is_reported_unless_suppressed(bool isSuppressed, int expectedWarnings)
    {
        await CheckAsync(AddFencedContext<ScaffoldedDb>(NewServices(), options =>
        {
            if (isSuppressed)
                options.SuppressStartupWarnings<ScaffoldedDb>();
        }));

        ReportCount.ShouldBe(expectedWarnings);
        Log.CountEvent(LogEventIds.ConstructorWithoutOptions).ShouldBe(expectedWarnings);
    }

    [Fact]
    public async Task Missing_fence_table_is_reported_with_its_remedy_and_not_by_the_cleanup()
    {
        var provider = await CheckAsync(AddFencedContext<OtherTableDb>(NewServices()));

        (await CleanUpAsync(provider)).ShouldBe(0);
        ReportCount.ShouldBe(1);
        Log.CountEvent(LogEventIds.MissingFenceTable).ShouldBe(1);
        Log.Count("Add a migration to OtherTableDb").ShouldBe(1);
    }

    [Fact]
    public async Task Context_that_needs_a_tenant_gets_no_warning_from_the_checks_or_the_cleanup()
    {
        var provider = await CheckAsync(NewServices().AddDbContext<ShopDb>().AddFencing<ShopDb>(options => options.GuardOwnTransactions = true));

        (await CleanUpAsync(provider)).ShouldBe(0);
        ReportCount.ShouldBe(0);
    }

    [Fact]
    public async Task Fenced_handler_with_a_transient_context_is_reported_and_each_save_is_fenced()
    {
        var provider = Build(NewServices().AddDbContext<ShopDb>(Database.Configure, ServiceLifetime.Transient)
            .AddFencing<ShopDb>(options => options.GuardOwnTransactions = true));
        Fenced.CheckSetUp(provider);
        Scope = DisposeAfterTest(provider.CreateAsyncScope()).ServiceProvider;

        await RunLockedAsync(
            async () =>
            {
                await BuyAsync(Db);
                await BuyElsewhereAsync(NewerLease);
                await Should.ThrowAsync<LockLostException>(() => BuyAsync(Db));
            },
            new FencedSell(Id));

        await StockShouldBeAsync(98);
        Log.CountEvent(LogEventIds.TransientContext).ShouldBe(1);
    }

    [Fact]
    public void RecordTokenOnAcquire_without_GuardOwnTransactions_throws() =>
        Should.Throw<InvalidOperationException>(() => new ServiceCollection().AddFencing<ShopDb>(options => options.RecordTokenOnAcquire = true))
            .Message.ShouldContain("requires GuardOwnTransactions");

    [Theory]
    [InlineData("NpgsqlConnection", true)]
    [InlineData("DbDataSource.OpenConnection", true)]
    [InlineData("SqlConnection", false)]
    [InlineData("SqliteConnection", false)]
    public void Only_a_driver_for_the_fenced_database_is_reported(string connectionApi, bool isReported) =>
        OtherConnections.CanReach(connectionApi, SqlFenceDialect.PostgreSql).ShouldBe(isReported);

    private static async Task<long> CleanUpAsync(ServiceProvider provider)
    {
        await using var scope = provider.CreateAsyncScope();
        return await new OldRowCleanup(provider.GetRequiredService<FencingRegistration>()).RunAsync(scope.ServiceProvider, new(), CancellationToken.None);
    }

    private IServiceCollection NewServices() => new ServiceCollection().AddSingleton<ILoggerFactory>(Log).AddInMemoryLocking();

    private IServiceCollection AddFencedContext<TContext>(IServiceCollection services, Action<DbContextFencingOptions>? configure = null)
        where TContext : DbContext =>
        services.AddDbContext<TContext>(Database.Configure).AddFencing<TContext>(options =>
        {
            options.GuardOwnTransactions = true;
            configure?.Invoke(options);
        });

    private async Task<ServiceProvider> CheckAsync(IServiceCollection services)
    {
        var provider = Build(services);
        var checks = provider.GetRequiredService<StartupChecks>();
        checks.CheckAutomaticFences();
        await checks.CheckFenceTablesAsync(CancellationToken.None);
        return provider;
    }

    private sealed class OtherTableDb(DbContextOptions<OtherTableDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddLockingTables(fenceTable: "other_fence");
    }

    private sealed class ScaffoldedDb : DbContext
    {
        public ScaffoldedDb()
        {
        }

        public ScaffoldedDb(DbContextOptions<ScaffoldedDb> options)
            : base(options)
        {
        }

        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddLockingTables();
    }
}
