using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Logging;
using RedisLocking.EntityFrameworkCore.SetUp;
using RedisLocking.EntityFrameworkCore.Tests.SetUp;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests a context that builds its own options with <c>UseFencing</c>.</summary>
public abstract class UseFencingTests(Databases databases, Provider provider) : LockedShopTest(databases, provider)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Paused_holder_is_rejected_without_AddFence(bool usesTransaction)
    {
        StartWithoutAddFence();

        await RunLockedAsync(async () =>
        {
            var product = await Db.Products.SingleAsync(row => row.Id == Id);
            await BuyElsewhereAsync(NewerLease);
            product.Stock = 0;

            await Should.ThrowAsync<LockLostException>(async () =>
            {
                await using var transaction = usesTransaction ? await Db.Database.BeginTransactionAsync() : null;
                await Db.SaveChangesAsync();
                if (transaction is not null)
                    await transaction.CommitAsync();
            });
        });

        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task RunWithFenceAsync_rejects_a_paused_holder_without_AddFence()
    {
        StartWithoutAddFence();
        await Lease.RunWithFenceAsync(() => BuyAsync(Db));
        await BuyElsewhereAsync(Lease.Next);

        await Should.ThrowAsync<LockLostException>(() => Lease.RunWithFenceAsync(() => BuyInBulkAsync(Db)));

        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task Entity_from_before_the_lock_is_reloaded_without_AddFence()
    {
        StartWithoutAddFence();
        await Db.Products.FindAsync(Id);
        await BuyElsewhereAsync(Lease);

        await RunLockedAsync(() => BuyAsync(Db));

        await StockShouldBeAsync(98);
        Log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Lock_is_held_until_an_enclosing_transaction_ends_without_AddFence()
    {
        StartWithoutAddFence();
        await using var transaction = await Db.Database.BeginTransactionAsync();

        await RunLockedAsync(() => BuyAsync(Db));

        (await IsFreeAsync()).ShouldBeFalse();
        await transaction.CommitAsync();
        (await IsFreeAsync()).ShouldBeTrue();
    }

    [Fact]
    public async Task Replaced_transaction_manager_fails_the_first_command()
    {
        await using var db = new ShopDb(Database.Options<ShopDb>().UseFencing().ReplaceService<IDbContextTransactionManager, OtherManager>().Options);

        await ShouldRejectAsync(() => db.Products.CountAsync(), "has registered OtherManager");
    }

    [Fact]
    public async Task AddFence_fences_a_save_after_the_handler_if_OnConfiguring_calls_UseFencing()
    {
        Scope = CreateScope(NewServices().AddSingleton(Database).AddDbContext<SelfConfiguredDb>().AddFence<SelfConfiguredDb>());
        var db = Scope.GetRequiredService<SelfConfiguredDb>();
        FakeLease newerLease = null!;
        await RunLockedAsync(async () =>
        {
            (await db.FindAsync<Product>(Id))!.Stock = 0;
            newerLease = NewerLease;
        });
        await BuyElsewhereAsync(newerLease);

        await Should.ThrowAsync<LockLostException>(() => db.SaveChangesAsync());

        await StockShouldBeAsync(99);
    }

    [Fact]
    public void Startup_does_not_warn_of_a_constructor_without_options_if_OnConfiguring_calls_UseFencing()
    {
        var services = new ServiceCollection().AddSingleton<ILoggerFactory>(Log).AddInMemoryLocking().AddSingleton(Database);

        Build(services.AddDbContext<SelfConfiguredDb>().AddFence<SelfConfiguredDb>()).GetRequiredService<StartupChecks>().CheckContexts();

        // The test assembly itself opens connections outside of EF Core.
        Log.Lines.Count.ShouldBe(Log.CountEvent(LogEventIds.OtherConnections));
    }

    private IServiceCollection NewServices() => new ServiceCollection().AddSingleton<ILoggerFactory>(Log).AddSingleton<TimeProvider>(Time).AddTestLocking();

    private void StartWithoutAddFence() => Scope = CreateScope(NewServices().AddScoped(_ => Database.NewFencedShop()));

    private sealed class SelfConfiguredDb(TestDatabase database) : DbContext
    {
        protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder) => database.Configure(optionsBuilder.UseFencing());

        protected override void OnModelCreating(ModelBuilder modelBuilder) => ShopDb.MapProducts(modelBuilder.AddLockingTables());
    }
}

[Tier.Unit]
public sealed class SqliteUseFencingTests(Databases databases) : UseFencingTests(databases, Provider.Sqlite);

[Tier.System]
public sealed class PostgreSqlUseFencingTests(Databases databases) : UseFencingTests(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlConnectorUseFencingTests(Databases databases) : UseFencingTests(databases, Provider.MySqlConnector);
