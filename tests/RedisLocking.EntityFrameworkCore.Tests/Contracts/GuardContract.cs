using System.Data.Common;
using System.Transactions;
using RedisLocking.TestSupport;
using IsolationLevel = System.Data.IsolationLevel;

namespace RedisLocking.EntityFrameworkCore.Tests.Contracts;

/// <summary>The guard as one call, on a context of the container and on one from <c>new</c>.</summary>
public abstract class GuardContract(Databases databases, Provider provider) : ShopTest(databases, provider)
{
    public static TheoryData<bool> FromContainer => [true, false];

    [Fact]
    public async Task Two_purchases_that_loaded_the_product_before_the_lock_both_count()
    {
        ShopDb[] buyers = [Own(Database.NewShop()), Own(Database.NewShop())];
        foreach (var db in buyers)
            await db.Products.FindAsync(Id);

        foreach (var (db, lease) in buyers.Zip([Lease, Lease.Next]))
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            await db.GuardAsync(lease);
            await BuyAsync(db);
            await transaction.CommitAsync();
        }

        await StockShouldBeAsync(98);
    }

    [Fact]
    public Task Without_a_transaction_there_is_nothing_to_guard() => ShouldRefuseAsync(() => Db.GuardAsync(Lease), "Call Database.BeginTransactionAsync() first");

    [Theory]
    [MemberData(nameof(FromContainer))]
    public async Task Changes_from_before_the_lock_are_refused(bool fromContainer)
    {
        var db = Context(fromContainer);
        (await db.Products.FindAsync(Id))!.Stock--;
        await using var transaction = await db.Database.BeginTransactionAsync();

        await ShouldRefuseAsync(() => db.GuardAsync(Lease), "Product is Modified");
        await ShouldRefuseAsync(() => db.SaveChangesAsync(), "Product is Modified");
    }

    [Fact]
    public async Task The_guard_of_a_nested_lock_saves_the_changes_made_under_the_first_one()
    {
        await RunAsync(async transaction =>
        {
            var product = await Db.Products.FindAsync(Id);
            product!.Stock--;
            await transaction.GuardAsync(FakeLease.New());
            product.Stock--;
            await Db.SaveChangesAsync();
        });

        await StockShouldBeAsync(98);
    }

    [Theory]
    [MemberData(nameof(FromContainer))]
    public async Task A_refused_context_writes_nothing_until_its_transaction_is_disposed(bool fromContainer)
    {
        var db = Context(fromContainer);
        await BuyElsewhereAsync(Lease.Next);

        await using (var transaction = await db.Database.BeginTransactionAsync())
        {
            await Should.ThrowAsync<LockLostException>(() => db.GuardAsync(Lease));
            await ShouldRefuseWritesAsync(db);
            await Record.ExceptionAsync(() => transaction.CommitAsync());
        }

        await BuyInBulkAsync(db);
        await StockShouldBeAsync(98);
    }

    [Theory]
    [MemberData(nameof(FromContainer))]
    public async Task A_context_that_has_lost_its_connection_does_not_go_on_without_the_transaction(bool fromContainer)
    {
        var db = Context(fromContainer);
        var transaction = await db.Database.BeginTransactionAsync();
        await db.GuardAsync(Lease);

        await Database.BreakAsync(db);

        await ShouldRefuseWritesAsync(db);
        await Should.ThrowAsync<Exception>(() => transaction.CommitAsync());
        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task A_retrying_strategy_around_the_guard_repeats_the_whole_transaction()
    {
        Scope = NewScope(database: Database with { Retries = true });
        var attempts = 0;

        await Db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await using var transaction = await Db.Database.BeginTransactionAsync();
            await Db.GuardAsync(Lease);
            await BuyAsync(Db);
            if (++attempts == 1)
                await Database.BreakAsync(Db);
            await transaction.CommitAsync();
        });

        attempts.ShouldBe(2);
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task A_snapshot_that_lacks_the_commit_of_an_earlier_holder_is_refused()
    {
        Assert.SkipWhen(Database.Provider == Provider.Sqlite, "SQLite has one transaction at a time.");
        await using var transaction = await Db.Database.BeginTransactionAsync(IsolationLevel.RepeatableRead);
        await Db.Products.FindAsync(Id);
        await BuyElsewhereAsync(Lease);

        (await Should.ThrowAsync<DbException>(() => Db.GuardAsync(Lease.Next))).SqlState.ShouldBe("40001");
    }

    [Fact]
    public async Task A_nested_lock_sees_what_was_committed_after_the_handler_began_to_read()
    {
        Assert.SkipWhen(Database.Provider == Provider.Sqlite, "SQLite has one transaction at a time.");
        var nested = FakeLease.New();

        await RunAsync(async transaction =>
        {
            await Db.Products.FindAsync(Id);
            await BuyElsewhereAsync(nested);
            await transaction.GuardAsync(nested.Next);
            await BuyAsync(Db);
        });

        await StockShouldBeAsync(98);
    }

    [Theory]
    [MemberData(nameof(FromContainer))]
    public async Task A_TransactionScope_is_guarded(bool fromContainer)
    {
        Assert.SkipWhen(Database.Provider == Provider.Sqlite, "The driver of SQLite joins no scope.");
        var db = Context(fromContainer);
        using (var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await db.GuardAsync(Lease.Next);
            await BuyAsync(db);
            scope.Complete();
        }

        using (new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await Should.ThrowAsync<LockLostException>(() => db.GuardAsync(Lease));
            await ShouldRefuseWritesAsync(db);
        }

        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task A_paused_holder_blocks_the_next_one_only_for_its_TTL()
    {
        Assert.SkipWhen(Database.Provider == Provider.Sqlite, "SQLite has no idle limit.");

        await Should.ThrowAsync<LockUnavailableException>(() => RunAsync(async _ =>
        {
            await BuyElsewhereAsync(Lease.Next).WithPatience();
            await BuyAsync(Db);
        }, Lease with { Ttl = TimeSpan.FromSeconds(1) }));

        await RunAsync(_ => BuyAsync(Db), Lease.Next);
        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task The_end_of_an_idle_transaction_does_not_hide_the_exception_of_the_handler()
    {
        Assert.SkipWhen(Database.Provider == Provider.Sqlite, "SQLite has no idle limit.");

        await Should.ThrowAsync<FormatException>(() => RunAsync(async _ =>
        {
            await BuyElsewhereAsync(Lease.Next).WithPatience();
            throw new FormatException();
        }, Lease with { Ttl = TimeSpan.FromSeconds(1) }));

        await RunAsync(_ => BuyAsync(Db), Lease.Next);
        await StockShouldBeAsync(98);
    }

    [Theory]
    [InlineData(null, 7)]
    [InlineData(9, 9)]
    [InlineData(-1, null)]
    public async Task The_idle_limit_follows_the_option_and_ends_with_the_transaction(int? option, int? seconds)
    {
        Assert.SkipWhen(Database.Provider == Provider.Sqlite, "SQLite has no idle limit.");
        Scope = NewScope(options => options.IdleLimit = option switch { null => null, -1 => Timeout.InfiniteTimeSpan, _ => TimeSpan.FromSeconds(option.Value) });
        await Db.Database.OpenConnectionAsync();
        var usual = await LimitAsync();

        await using (var transaction = await Db.Database.BeginTransactionAsync())
        {
            await Db.GuardAsync(Lease with { Ttl = TimeSpan.FromSeconds(7) });
            (await LimitAsync()).ShouldBe(seconds ?? usual);
            await transaction.CommitAsync();
        }

        (await LimitAsync()).ShouldBe(usual);

        async Task<int> LimitAsync() => Convert.ToInt32(await TestDatabase.ScalarAsync(
            Db, Database.IsMySql ? "SELECT @@session.wait_timeout" : "SELECT setting::int / 1000 FROM pg_settings WHERE name = 'idle_in_transaction_session_timeout'"));
    }

    private ShopDb Context(bool fromContainer) => fromContainer ? Db : Own(Database.NewShop());
}

public sealed class PostgreSqlGuardTests(Databases databases) : GuardContract(databases, Provider.PostgreSql);

public sealed class MySqlConnectorGuardTests(Databases databases) : GuardContract(databases, Provider.MySqlConnector);

[Trait("Category", "Databases")]
public sealed class MySqlDataGuardTests(Databases databases) : GuardContract(databases, Provider.MySqlData);

public sealed class SqliteGuardTests(Databases databases) : GuardContract(databases, Provider.Sqlite);
