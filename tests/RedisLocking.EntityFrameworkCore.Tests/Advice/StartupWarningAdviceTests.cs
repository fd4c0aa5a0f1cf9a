using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using RedisLocking.EntityFrameworkCore.SetUp;
using RedisLocking.EntityFrameworkCore.Tests.SetUp;
using RedisLocking.TestSupport;
using static RedisLocking.EntityFrameworkCore.Tests.SetUp.StartupCheckTests;

namespace RedisLocking.EntityFrameworkCore.Tests.Advice;

/// <summary>Triggers each startup warning, applies the change that it recommends, and verifies that the application then works without it.</summary>
[Tier.Unit]
public sealed class StartupWarningAdviceTests(Databases databases) : HostedShopTest(databases)
{
    [Fact]
    public Task Replaced_transaction_manager_is_resolved_by_removing_it() => VerifyAdviceAsync<ShopDb>(
        LogEventIds.ManagerReplaced,
        before: services => AddFenced<ShopDb>(
            services.ConfigureDbContext<ShopDb>(options => ((IDbContextOptionsBuilderInfrastructure)options).AddOrUpdateExtension(new OtherExtension()))),
        after: services => AddFenced<ShopDb>(services));

    [Fact]
    public Task Unfenced_context_that_writes_is_resolved_by_AddFence() => VerifyAdviceAsync<ReportDb>(
        LogEventIds.UnfencedContext,
        before: services => AddFenced<ShopDb>(services).AddDbContext<ReportDb>(Database.Configure),
        after: services => AddFenced<ShopDb>(services).AddDbContext<ReportDb>(Database.Configure).AddFence<ReportDb>());

    [Fact]
    public Task Unfenced_context_that_reads_is_resolved_by_a_suppression() => VerifyAdviceAsync<ShopDb>(
        LogEventIds.UnfencedContext,
        before: services => AddFenced<ShopDb>(services).AddDbContext<ReportDb>(Database.Configure),
        after: services => AddFenced<ShopDb>(services, options => options.SuppressStartupWarnings<ReportDb>())
            .AddDbContext<ReportDb>(Database.Configure));

    [Theory]
    [InlineData("same table")]
    [InlineData("RecordTokenOnAcquire")]
    [InlineData("suppression")]
    public async Task Separate_fence_tables_are_resolved_by_each_remedy(string remedy)
    {
        await Db.Database.ExecuteSqlRawAsync("CREATE TABLE IF NOT EXISTS other_fence (resource TEXT PRIMARY KEY, token INT, lease_id TEXT, guarded_at TEXT)");

        await VerifyAdviceAsync<ShopDb>(
            LogEventIds.SeparateFenceTables,
            before: services => AddFenced<OtherTableDb>(AddFenced<ShopDb>(services)),
            after: services => _ = remedy switch
            {
                "same table" => AddFenced<ModuleDb>(AddFenced<ShopDb>(services)),
                "suppression" => AddFenced<OtherTableDb>(AddFenced<ShopDb>(services), options => options.SuppressStartupWarnings<OtherTableDb>()),
                _ => AddFenced<OtherTableDb>(AddFenced<ShopDb>(services, RecordOnAcquire), RecordOnAcquire),
            });

        static void RecordOnAcquire(DbContextFencingOptions options) => options.RecordTokenOnAcquire = true;
    }

    [Fact]
    public Task Constructor_without_options_is_resolved_by_removing_it() => VerifyAdviceAsync<ShopDb>(
        LogEventIds.ConstructorWithoutOptions,
        before: services => AddFenced<ScaffoldedDb>(services),
        after: services => AddFenced<ShopDb>(services));

    [Fact]
    public Task Constructor_without_options_is_resolved_by_a_suppression() => VerifyAdviceAsync<ScaffoldedDb>(
        LogEventIds.ConstructorWithoutOptions,
        before: services => AddFenced<ScaffoldedDb>(services),
        after: services => AddFenced<ScaffoldedDb>(services, options => options.SuppressStartupWarnings<ScaffoldedDb>()));

    [Theory]
    [InlineData(ServiceLifetime.Scoped, true)]
    [InlineData(ServiceLifetime.Transient, false)]
    public async Task Transient_context_is_resolved_by_a_scoped_lifetime_or_by_removing_Fenced(ServiceLifetime newLifetime, bool keepsAttribute)
    {
        await SellAsync(ServiceLifetime.Transient, new FencedSell(Id));
        Warnings.ShouldBe([LogEventIds.TransientContext]);

        await SellAsync(newLifetime, keepsAttribute ? new FencedSell(Id) : new Sell(Id));

        await StockShouldBeAsync(98);
        await ShouldBeFencedAsync<ShopDb>();

        async Task SellAsync(ServiceLifetime lifetime, object message)
        {
            await StartHostAsync(services => services.AddDbContext<ShopDb>(Database.Configure, lifetime).AddFence<ShopDb>());
            await RunLockedAsync(() => BuyAsync(Db), message);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Missing_fence_table_is_resolved_by_creating_it_or_by_a_suppression(bool isCreatedAfterStartup)
    {
        var database = await Databases.NewAsync(Provider.Sqlite);
        await StartAsync(configure: null);
        Warnings.Distinct().ShouldBe([LogEventIds.MissingFenceTable]);

        if (isCreatedAfterStartup)
            await StartAsync(options => options.SuppressStartupWarnings<ShopDb>());
        await Db.Database.EnsureCreatedAsync();
        if (!isCreatedAfterStartup)
            await StartAsync(configure: null);
        await RunLockedAsync(() => Db.Add(new Product { Id = Id }).Context.SaveChangesAsync());

        Warnings.ShouldBeEmpty();

        async Task StartAsync(Action<DbContextFencingOptions>? configure)
        {
            await StartHostAsync(services => services.AddDbContext<ShopDb>(database.Configure).AddFence<ShopDb>(configure));

            // Stopping the host might have canceled its background check.
            await Scope.GetRequiredService<StartupChecks>().CheckTablesAsync(CancellationToken.None);
        }
    }

    [Fact]
    public async Task Other_connections_are_not_reported_after_they_are_suppressed_or_their_category_is_turned_off()
    {
        var warning = (await StartAsync(_ => { })).ShouldHaveSingleItem();
        warning.Id.Id.ShouldBe(LogEventIds.OtherConnections);

        (await StartAsync(logging => logging.AddFilter(warning.Category, LogLevel.None))).ShouldBeEmpty();
        (await StartAsync(_ => { }, options => options.SuppressStartupWarnings<ShopDb>())).ShouldBeEmpty();

        await ShouldBeFencedAsync<ShopDb>();

        async Task<IReadOnlyList<FakeLogRecord>> StartAsync(Action<ILoggingBuilder> configure, Action<DbContextFencingOptions>? configureFence = null)
        {
            await StartHostAsync(services => AddFenced<ShopDb>(services, configureFence + (options => options.RecordTokenOnAcquire = true))
                .AddSingleton<ILoggerFactory, LoggerFactory>()
                .AddLogging(logging => configure(logging.SetMinimumLevel(LogLevel.Warning).AddFakeLogging())));
            return Scope.GetFakeLogCollector().GetSnapshot();
        }
    }

    [Theory]
    [InlineData(LogEventIds.CleanupNeedsRequest)]
    [InlineData(LogEventIds.CleanupSkippedForSingleton)]
    public async Task Skipped_cleanup_is_resolved_by_a_custom_step(int eventId)
    {
        Log.ControlLevel(LogLevel.Information, enabled: true);
        await Db.Database.ExecuteSqlRawAsync("INSERT INTO lock_fence VALUES ('old', 1, 'id', '2020-01-01 00:00:00')");
        await RunUntilAsync(services => services.AddFence<ShopDb>(), () => Log.CountEvent(eventId) == 1);

        await RunUntilAsync(
            services => services.AddFence<ShopDb>(options => options.RemoveOldRows = false).AddFencingCleanup(RemoveOldRowsAsync),
            () => !Db.Database.SqlQueryRaw<long>("SELECT token AS Value FROM lock_fence WHERE resource = 'old'").Any());

        Log.CountEvent(eventId).ShouldBe(1);

        async Task RunUntilAsync(Action<IServiceCollection> addFence, Func<bool> hasCleanupRun)
        {
            var builder = Host.CreateEmptyApplicationBuilder(new());
            addFence(builder.Services.AddSingleton<ILoggerFactory>(Log).AddInMemoryLocking());
            if (eventId == LogEventIds.CleanupNeedsRequest)
                builder.Services.AddDbContext<ShopDb>(_ => throw new InvalidOperationException("No tenant."));
            else
                builder.Services.AddDbContext<ShopDb>(Database.Configure, ServiceLifetime.Singleton);
            using var host = builder.Build();
            await host.StartAsync();
            await Eventually.BecomesTrueAsync(hasCleanupRun, "the cleanup has run");
            await host.StopAsync();
        }

        async Task<long> RemoveOldRowsAsync(IServiceProvider scope, FencingCleanupOptions options, CancellationToken cancellationToken)
        {
            await using var db = Database.NewShop();
            await db.Database.OpenConnectionAsync(cancellationToken);
            return await new SqlFence(dialect: SqlFenceDialect.Sqlite).RemoveOldRowsAsync(db.Database.GetDbConnection(), options.KeepFencesFor);
        }
    }

    private async Task VerifyAdviceAsync<TContext>(int eventId, Action<IServiceCollection> before, Action<IServiceCollection> after)
        where TContext : DbContext
    {
        await StartHostAsync(before);
        Warnings.ShouldBe([eventId]);

        await StartHostAsync(after);
        await ShouldBeFencedAsync<TContext>();
    }
}
