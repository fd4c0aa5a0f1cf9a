using System.Data.Common;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests the guarantee of <c>AddFence</c> for pending changes and for reads after the commit.</summary>
public abstract class GuaranteeContract(Databases databases, Provider provider) : LockedShopTest(databases, provider)
{
    [Theory]
    [InlineData("second context")]
    [InlineData("FromSql")]
    [InlineData("connection")]
    public async Task Read_after_the_commit_succeeds_although_a_newer_holder_has_written(string readKind)
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await BuyAsync(Db);
            await BuyElsewhereAsync(NewerLease);

            (await ReadStockAsync(readKind)).ShouldBe(98);
            await Should.ThrowAsync<LockLostException>(() => BuyInBulkAsync(Db));
        });

        await StockShouldBeAsync(98);
    }

    [Theory]
    [InlineData(false, false, false, 99)]
    [InlineData(false, true, true, 99)]
    [InlineData(true, true, true, 100)]
    public async Task Lost_message_fails_after_its_commit_only_if_it_uses_its_cancellation_token(bool isFenced, bool usesToken, bool fails, int stock)
    {
        Start();
        object message = isFenced ? new FencedSell(Id) : new Sell(Id);

        var failure = await Record.ExceptionAsync(() => Scope.GetRequiredService<IMessageLocks>().RunAsync(message, Scope, HandleAsync));

        (failure?.GetType()).ShouldBe(fails ? typeof(LockLostException) : null);
        await StockShouldBeAsync(stock);

        async Task HandleAsync(CancellationToken cancellationToken)
        {
            await BuyAsync(Db);
            Locks.Lose(HeldLease.Name);
            await Eventually.BecomesTrueAsync(() => cancellationToken.IsCancellationRequested, "the loss cancels the handler");
            await Db.Products.CountAsync(usesToken ? cancellationToken : CancellationToken.None);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Write_after_the_rollback_of_the_token_is_rejected(bool readsAgain)
    {
        Start();
        await using var transaction = await Db.Database.BeginTransactionAsync();

        var rejection = await Should.ThrowAsync<LockLostException>(() => RunLockedAsync(async () =>
        {
            var product = await Db.Products.SingleAsync(row => row.Id == Id);
            await transaction.RollbackAsync();
            if (readsAgain)
                await Db.Products.CountAsync();
            product.Stock--;
            await Db.SaveChangesAsync();
        }));

        rejection.Message.ShouldContain("rolled back after a read");
        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task First_read_of_a_superseded_holder_is_rejected()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await BuyElsewhereAsync(NewerLease);
            await Should.ThrowAsync<LockLostException>(() => Db.Products.CountAsync());
        });
    }

    [Fact]
    public async Task Changes_of_a_context_that_has_sent_no_command_hold_the_lock_until_they_are_saved()
    {
        Start();

        await RunLockedAsync(() => Task.FromResult(Db.Update(new Product { Id = Id, Stock = 7 })));

        (await IsFreeAsync()).ShouldBeFalse();
        await Db.SaveChangesAsync();
        (await IsFreeAsync()).ShouldBeTrue();
        Log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Entity_that_is_attached_and_then_changed_holds_the_lock_until_it_is_saved()
    {
        Start();

        await RunLockedAsync(() =>
        {
            var product = Db.Attach(new Product { Id = Id, Stock = 100 }).Entity;
            product.Stock--;
            return Task.CompletedTask;
        });

        (await IsFreeAsync()).ShouldBeFalse();
        await Db.SaveChangesAsync();
        (await IsFreeAsync()).ShouldBeTrue();
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Changes_from_before_the_lock_do_not_hold_it_if_the_handler_ignores_the_context()
    {
        Start();
        Db.Add(new Product { Id = OtherProductId });

        await RunLockedAsync(() => Task.CompletedTask);

        (await IsFreeAsync()).ShouldBeTrue();
    }

    [Fact]
    public async Task Save_after_a_caught_duplicate_key_is_not_reported_as_a_second_commit()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            Db.Add(new Product { Id = Id });
            await Should.ThrowAsync<DbUpdateException>(() => Db.SaveChangesAsync());
            Db.ChangeTracker.Clear();
            await BuyAsync(Db);
        });

        Log.CountEvent(LogEventIds.SecondCommit).ShouldBe(0);
    }

    private async Task<int> ReadStockAsync(string readKind)
    {
        if (readKind == "connection")
            return await ReadAsDapperAsync(Db.Database.GetDbConnection());

        var products = readKind == "FromSql" ? Db.Products.FromSqlRaw("SELECT * FROM products") : NewContext().Products;
        return (await products.AsNoTracking().SingleAsync(product => product.Id == Id)).Stock;
    }

    private async Task<int> ReadAsDapperAsync(DbConnection connection)
    {
        await connection.OpenAsync();
        await using var command = TestDatabase.CreateCommand(Db, $"SELECT stock FROM products WHERE id = {Id}");
        var stock = await command.ExecuteScalarAsync();
        await connection.CloseAsync();
        return Convert.ToInt32(stock);
    }
}

[Tier.Unit]
public sealed class SqliteGuaranteeTests(Databases databases) : GuaranteeContract(databases, Provider.Sqlite);

[Tier.System]
public sealed class MySqlConnectorGuaranteeTests(Databases databases) : GuaranteeContract(databases, Provider.MySqlConnector);

[Tier.System]
public sealed class PostgreSqlGuaranteeTests(Databases databases) : GuaranteeContract(databases, Provider.PostgreSql)
{
    [Fact]
    public async Task Save_after_a_failed_deferred_constraint_is_not_reported_as_a_second_commit()
    {
        // The deferred constraint fails a commit if two rows have the same negative stock.
        await TestDatabase.ExecuteScalarAsync(Db, $"ALTER TABLE products ADD CONSTRAINT sole{Id} EXCLUDE (stock WITH =) WHERE (stock < 0) INITIALLY DEFERRED");
        Start();
        Db.Add(new Product { Id = OtherProductId, Stock = -1 });
        await Db.SaveChangesAsync();

        await RunLockedAsync(async () =>
        {
            Db.Add(new Product { Id = -NewId(), Stock = -1 });
            await Should.ThrowAsync<Exception>(() => Db.SaveChangesAsync());
            Db.ChangeTracker.Clear();
            await BuyAsync(Db);
        });

        Log.CountEvent(LogEventIds.SecondCommit).ShouldBe(0);
    }

    [Fact]
    public async Task Function_that_writes_in_a_query_after_the_commit_is_rejected_after_a_newer_holder()
    {
        await TestDatabase.ExecuteScalarAsync(
            Db, "CREATE OR REPLACE FUNCTION buy(int) RETURNS int LANGUAGE sql AS 'UPDATE products SET stock = stock - 1 WHERE id = $1 RETURNING 1'");
        Start();

        await RunLockedAsync(async () =>
        {
            await BuyAsync(Db);
            await BuyElsewhereAsync(NewerLease);
            await Should.ThrowAsync<LockLostException>(() => Db.Database.SqlQuery<int>($"SELECT buy({Id}) AS \"Value\"").SingleAsync());
        });

        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task HiLo_value_generator_is_not_reported_as_direct_use_of_the_connection()
    {
        await TestDatabase.ExecuteScalarAsync(Db, "CREATE SEQUENCE IF NOT EXISTS ids INCREMENT 10");
        var services = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(Log)
            .AddInMemoryLocking()
            .AddDbContext<HiLoDb>(Database.Configure)
            .AddFence<HiLoDb>();
        Scope = CreateScope(services);
        var product = new Product();

        await RunLockedAsync(() => Scope.GetRequiredService<HiLoDb>().AddAsync(product).AsTask());

        product.Id.ShouldBePositive();
        Log.CountEvent(LogEventIds.ConnectionOpened).ShouldBe(0);
    }

    private sealed class HiLoDb(DbContextOptions<HiLoDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            NpgsqlPropertyBuilderExtensions.UseHiLo(modelBuilder.AddLockingTables().Entity<Product>().Property(product => product.Id), "ids");
    }
}
