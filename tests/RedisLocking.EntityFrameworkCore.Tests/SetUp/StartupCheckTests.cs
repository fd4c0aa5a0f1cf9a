using System.Data;
using System.Globalization;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.Logging;
using RedisLocking.EntityFrameworkCore.SetUp;
using RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

namespace RedisLocking.EntityFrameworkCore.Tests.SetUp;

/// <summary>Tests when an unmet precondition of the fence is reported at startup.</summary>
[Tier.Unit]
public sealed class StartupCheckTests(Databases databases) : LockedShopTest(databases, Provider.Sqlite)
{
    private const string InsertOldRowSql = "INSERT INTO lock_fence (resource, token, lease_id, guarded_at) VALUES ('old', 1, 'id', '2020-01-01')";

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

    [Theory]
    [InlineData("")]
    [InlineData(";Mode=ReadWrite")]
    [InlineData(";Cache=Shared")]
    public async Task Missing_SQLite_file_is_reported_but_not_created_so_that_EF_Core_turns_on_WAL(string settings)
    {
        var database = await Databases.NewAsync(Provider.Sqlite);
        var services = NewServices().AddDbContext<ShopDb>(options => options.UseSqlite(database.ConnectionString + settings).IgnoreManyProviders());

        var provider = await CheckAsync(services.AddFence<ShopDb>());
        (await CleanUpAsync(provider)).ShouldBe(0);

        ReportCount.ShouldBe(1);
        Log.CountEvent(LogEventIds.MissingFenceTable).ShouldBe(1);
        await using var db = database.NewShop();
        await db.Database.EnsureCreatedAsync();
        (await TestDatabase.ExecuteScalarAsync(db, "PRAGMA journal_mode")).ShouldBe("wal");
    }

    [Fact]
    public async Task Cleanup_does_not_create_the_file_of_a_connection_that_the_application_supplies()
    {
        var database = await Databases.NewAsync(Provider.Sqlite);
        await using var connection = new SqliteConnection(database.ConnectionString);
        var services = NewServices().AddDbContext<ShopDb>(options => options.UseSqlite(connection).IgnoreManyProviders());

        await CleanUpAsync(await CheckAsync(services.AddFence<ShopDb>()));

        File.Exists(connection.DataSource).ShouldBeFalse();
    }

    [Theory]
    [InlineData("Data Source=:memory:", true)]
    [InlineData("{0}", true)]
    [InlineData("{0};Mode=Memory;Cache=Shared", false)]
    [InlineData("Data Source=file:{1}?mode=memory&cache=shared", false)]
    [InlineData("Data Source=file:{1}?mode=rwc", false)]
    public async Task Existing_SQLite_database_is_cleaned_up_without_a_warning(string format, bool suppliesConnection)
    {
        var database = await Databases.NewAsync(Provider.Sqlite);
        var path = new SqliteConnectionStringBuilder(database.ConnectionString).DataSource;
        var connectionString = string.Format(CultureInfo.InvariantCulture, format, database.ConnectionString, path);
        await using var connection = new SqliteConnection(connectionString);
        await connection.OpenAsync();
        await using var db = new ShopDb(new DbContextOptionsBuilder<ShopDb>().UseSqlite(connection).IgnoreManyProviders().Options);
        await db.Database.ExecuteSqlRawAsync(db.Database.GenerateCreateScript());
        await db.Database.ExecuteSqlRawAsync(InsertOldRowSql);
        var services = NewServices().AddDbContext<ShopDb>(
            options => (suppliesConnection ? options.UseSqlite(connection) : options.UseSqlite(connectionString)).IgnoreManyProviders());

        var provider = await CheckAsync(services.AddFence<ShopDb>());

        (await CleanUpAsync(provider)).ShouldBe(1);
        ReportCount.ShouldBe(0);
    }

    [Fact]
    public async Task Application_can_write_to_a_shared_SQLite_cache_that_it_opens_during_the_check()
    {
        var database = await Databases.NewAsync(Provider.Sqlite);
        var connectionString = $"{database.ConnectionString};Cache=Shared;Pooling=False";
        await using (var previousRun = (database with { ConnectionString = connectionString }).NewShop())
            await previousRun.Database.EnsureCreatedAsync();
        await using var worker = new ShopDb(new DbContextOptionsBuilder<ShopDb>().UseSqlite(connectionString).IgnoreManyProviders().Options);
        var services = NewServices().AddDbContext<ShopDb>(options => options
            .UseSqlite(connectionString)
            .LogTo(_ => worker.Database.OpenConnection(), [RelationalEventId.ConnectionOpened])
            .IgnoreManyProviders());

        await CheckAsync(services.AddFence<ShopDb>());

        worker.Database.GetDbConnection().State.ShouldBe(ConnectionState.Open);
        worker.Add(new Product { Id = Id });
        (await worker.SaveChangesAsync()).ShouldBe(1);
    }

    [Fact]
    public async Task SQLite_database_is_cleaned_up_if_an_interceptor_sets_its_path_and_rejects_synchronous_calls()
    {
        var database = await Databases.NewAsync(Provider.Sqlite);
        await using var db = database.NewShop();
        await db.Database.EnsureCreatedAsync();
        await db.Database.ExecuteSqlRawAsync(InsertOldRowSql);
        var placeholder = await Databases.NewAsync(Provider.Sqlite);
        var services = NewServices().AddDbContext<ShopDb>(
            options => placeholder.Configure(options.AddInterceptors(new AsyncTenantSelector(database.ConnectionString))));

        var provider = await CheckAsync(services.AddFence<ShopDb>());

        (await CleanUpAsync(provider)).ShouldBe(1);
        ReportCount.ShouldBe(0);
    }

    [Fact]
    public async Task Context_that_needs_a_tenant_gets_no_warning_from_the_checks_or_the_cleanup()
    {
        var provider = await CheckAsync(NewServices().AddDbContext<ShopDb>().AddFence<ShopDb>());

        (await CleanUpAsync(provider)).ShouldBe(0);
        ReportCount.ShouldBe(0);
    }

    [Theory]
    [InlineData(ServiceLifetime.Singleton, 0)]
    [InlineData(ServiceLifetime.Scoped, 2)]
    public async Task Table_check_and_cleanup_open_the_connection_unless_the_context_is_a_singleton(ServiceLifetime lifetime, int expectedOpenCount)
    {
        var openCount = 0;
        var services = NewServices().AddFence<ShopDb>()
            .AddDbContext<ShopDb>(options => Database.Configure(options.LogTo(_ => openCount++, [RelationalEventId.ConnectionOpened])), lifetime);

        await CleanUpAsync(await CheckAsync(services));

        openCount.ShouldBe(expectedOpenCount);
    }

    [Theory]
    [InlineData("shop", 1)]
    [InlineData("reports", 0)]
    public void Unfenced_context_with_a_data_source_is_reported_only_for_the_same_database(string database, int expectedWarnings)
    {
        // No connection is opened. One data source is passed to the provider, and the other is resolved from the container.
        using var shop = Npgsql.NpgsqlDataSource.Create("Host=127.0.0.1;Database=shop");
        using var reports = Npgsql.NpgsqlDataSource.Create($"Host=127.0.0.1;Database={database}");
        var services = NewServices().AddFence<ShopDb>().AddSingleton(shop)
            .AddDbContext<ShopDb>(options => options.UseNpgsql().IgnoreManyProviders())
            .AddDbContext<ReportDb>(options => options.UseNpgsql(reports).IgnoreManyProviders());

        Build(services).GetRequiredService<StartupChecks>().CheckContexts();

        Log.CountEvent(LogEventIds.UnfencedContext).ShouldBe(expectedWarnings);
    }

    [Fact]
    public async Task Fenced_handler_with_a_transient_context_is_reported_and_each_save_is_fenced()
    {
        var provider = Build(NewServices().AddDbContext<ShopDb>(Database.Configure, ServiceLifetime.Transient)
            .AddFence<ShopDb>());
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
    public async Task Warning_about_other_connections_is_suppressed_for_the_fenced_context()
    {
        await CheckAsync(AddFencedContext<ShopDb>(NewServices(), options => options.SuppressStartupWarnings<ShopDb>()));
        Log.CountEvent(LogEventIds.OtherConnections).ShouldBe(0);

        await CheckAsync(AddFencedContext<ShopDb>(NewServices(), options => options.SuppressStartupWarnings<ReportDb>()));
        Log.CountEvent(LogEventIds.OtherConnections).ShouldBeGreaterThan(0);
    }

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
        services.AddDbContext<TContext>(Database.Configure).AddFence<TContext>(configure);

    private async Task<ServiceProvider> CheckAsync(IServiceCollection services)
    {
        var provider = Build(services);
        var checks = provider.GetRequiredService<StartupChecks>();
        checks.CheckContexts();
        await checks.CheckTablesAsync(CancellationToken.None);
        return provider;
    }

    internal sealed class OtherTableDb(DbContextOptions<OtherTableDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddLockingTables(fenceTable: "other_fence");
    }

    internal sealed class ScaffoldedDb : DbContext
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
