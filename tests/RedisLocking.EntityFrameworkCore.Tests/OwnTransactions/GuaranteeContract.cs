using System.Data.Common;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Logging;

namespace RedisLocking.EntityFrameworkCore.Tests.OwnTransactions;

/// <summary>Tests the guarantee of <c>AddFence</c> for multiple contexts, pending changes, and reads after the commit.</summary>
public abstract class GuaranteeContract(Databases databases, Provider provider) : LockedShopTest(databases, provider)
{
    private ModuleDb Module => Scope.GetRequiredService<ModuleDb>();

    private FakeLease PreviousLease => new(HeldLease.Name, HeldLease.FencingToken.Value - 1);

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

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task RecordTokenOnAcquire_rejects_the_previous_holder_before_the_handler_uses_a_context(bool recordsOnAcquire)
    {
        StartModules(recordsOnAcquire);

        await RunLockedAsync(async () =>
        {
            var failure = await Record.ExceptionAsync(() => BuyElsewhereAsync(PreviousLease));
            (failure is LockLostException).ShouldBe(recordsOnAcquire);
        });

        Log.CountEvent(LogEventIds.ConnectionOpened).ShouldBe(0);
    }

    [Fact]
    public async Task RecordTokenOnAcquire_supports_concurrent_messages_in_one_scope()
    {
        StartModules(recordsOnAcquire: true);

        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => RunLockedAsync(() => Task.CompletedTask, new Sell(NewId()))));

        Log.Lines.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(true, false, 1)]
    [InlineData(true, true, 0)]
    [InlineData(false, false, 0)]
    public async Task Write_logs_one_warning_if_RecordTokenOnAcquire_has_no_service_scope(bool recordsOnAcquire, bool hasScope, int expectedWarnings)
    {
        StartModules(recordsOnAcquire);

        await SendAsync(new Sell(Id), hasScope, () => BuyInBulkAsync(Db));
        await SendAsync(new Sell(Id), hasScope, () => BuyInBulkAsync(Db));

        await StockShouldBeAsync(98);
        Log.CountEvent(LogEventIds.TokenNotRecordedOnAcquire).ShouldBe(expectedWarnings);
        Log.Lines.Count.ShouldBe(expectedWarnings);
    }

    [Fact]
    public async Task Write_without_a_service_scope_logs_a_warning_if_another_context_has_RecordTokenOnAcquire()
    {
        StartModules(recordsOnAcquire: true);

        await SendAsync(new Sell(Id), hasScope: false, () => Module.Add(new Product { Id = OtherProductId }).Context.SaveChangesAsync());

        Log.CountEvent(LogEventIds.TokenNotRecordedOnAcquire).ShouldBe(1);
    }

    [Theory]
    [InlineData(false, true, 1)]
    [InlineData(true, false, 0)]
    public async Task RecordTokenOnAcquire_warning_depends_on_the_message_that_acquired_a_shared_lock(bool outerHasScope, bool innerHasScope, int expected)
    {
        StartModules(recordsOnAcquire: true);

        await SendAsync(new Sell(Id), outerHasScope, () => SendAsync(new SellUnderHeldLock(Id), innerHasScope, () => BuyAsync(Db)));

        await StockShouldBeAsync(99);
        Log.CountEvent(LogEventIds.TokenNotRecordedOnAcquire).ShouldBe(expected);
    }

    [Fact]
    public async Task Message_without_a_service_scope_logs_no_RecordTokenOnAcquire_warning_if_it_only_reads()
    {
        StartModules(recordsOnAcquire: true);

        await SendAsync(new Sell(Id), hasScope: false, () => Db.Products.CountAsync());

        Log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Two_modules_in_one_fenced_transaction_store_nothing_if_the_holder_is_paused_between_their_saves()
    {
        StartModules(recordsOnAcquire: false);

        await Should.ThrowAsync<LockLostException>(() => SaveInBothModulesAsync(betweenSaves: () => Locks.Lose()));
        await StockShouldBeAsync(100);

        // Without the loss, the same handler stores both changes.
        StartModules(recordsOnAcquire: false);
        await SaveInBothModulesAsync(betweenSaves: null);

        await StockShouldBeAsync(99);
        (await Db.Products.CountAsync(product => product.Id == OtherProductId)).ShouldBe(1);
        Log.Lines.ShouldBeEmpty();

        // Follows the example in docs/fencing/ef-core.md.
        Task SaveInBothModulesAsync(Action? betweenSaves) => RunLockedAsync(
            async () =>
            {
                Module.Database.SetDbConnection(Db.Database.GetDbConnection());
                await using var joined = await Module.Database.UseTransactionAsync(Db.Database.CurrentTransaction!.GetDbTransaction());
                await BuyAsync(Db);
                betweenSaves?.Invoke();
                Module.Add(new Product { Id = OtherProductId });
                await Module.SaveChangesAsync();
            },
            new FencedSell(Id));
    }

    [Fact]
    public async Task Second_module_that_has_not_joined_the_fenced_transaction_cannot_write()
    {
        StartModules(recordsOnAcquire: false);

        await ShouldRejectAsync(
            () => RunLockedAsync(() => Module.Add(new Product { Id = OtherProductId }).Context.SaveChangesAsync(), new FencedSell(Id)),
            "ModuleDb cannot write or begin a transaction inside a handler that is fenced with ShopDb");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Changes_that_a_fenced_handler_leaves_in_a_second_module_are_fenced_when_they_are_saved(bool hasNewerHolder)
    {
        StartModules(recordsOnAcquire: false);
        FakeLease newerLease = null!;
        await RunLockedAsync(
            async () =>
            {
                var product = await Module.Products.SingleAsync(row => row.Id == Id);
                product.Stock -= 10;
                newerLease = NewerLease;
            },
            new FencedSell(Id));
        if (hasNewerHolder)
            await BuyElsewhereAsync(newerLease);

        var failure = await Record.ExceptionAsync(() => Module.SaveChangesAsync());

        (failure is LockLostException).ShouldBe(hasNewerHolder);
        await StockShouldBeAsync(hasNewerHolder ? 99 : 90);
    }

    private void StartModules(bool recordsOnAcquire)
    {
        var services = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(Log)
            .AddSingleton<TimeProvider>(Time)
            .AddTestLocking()
            .AddDbContext<ShopDb>(Database.Configure)
            .AddDbContext<ModuleDb>(Database.Configure)
            .AddFencing<ModuleDb>(options => options.GuardOwnTransactions = true)
            .AddFencing<ShopDb>(options =>
            {
                options.GuardOwnTransactions = true;
                options.RecordTokenOnAcquire = recordsOnAcquire;
            });
        Scope = CreateScope(services);
    }

    private Task SendAsync(object message, bool hasScope, Func<Task> handler) =>
        hasScope ? RunLockedAsync(handler, message) : Scope.GetRequiredService<IMessageLocks>().RunAsync(message, _ => handler());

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

    [Locked("product:{Id}", ShareHeld = true)]
    private sealed record SellUnderHeldLock(int Id);
}

[Tier.Unit]
public sealed class SqliteGuaranteeTests(Databases databases) : GuaranteeContract(databases, Provider.Sqlite);

[Tier.System]
public sealed class MySqlConnectorGuaranteeTests(Databases databases) : GuaranteeContract(databases, Provider.MySqlConnector);

[Tier.System]
public sealed class PostgreSqlGuaranteeTests(Databases databases) : GuaranteeContract(databases, Provider.PostgreSql)
{
    [Fact]
    public async Task Two_modules_store_nothing_if_the_idle_limit_lets_the_next_holder_in_between_their_saves()
    {
        Start(idleLimit: TimeSpan.FromSeconds(4));
        var module = DisposeAfterTest(new ModuleDb(Database.Options<ModuleDb>().UseFencing().Options));

        // Build the model and compile the query now. Inside the transaction, that time would count toward the idle limit.
        _ = module.Model;
        await NewContext().Products.SingleAsync(row => row.Id == Id);

        await Should.ThrowAsync<Exception>(() => RunLockedAsync(
            async () =>
            {
                module.Database.SetDbConnection(Db.Database.GetDbConnection());
                await using var joined = await module.Database.UseTransactionAsync(Db.Database.CurrentTransaction!.GetDbTransaction());
                await BuyAsync(Db);
                await BuyElsewhereAsync(NewerLease); // Waits until the idle limit terminates this handler's transaction.
                module.Add(new Product { Id = OtherProductId });
                await module.SaveChangesAsync();
            },
            new FencedSell(Id)));

        await StockShouldBeAsync(99);
        (await NewContext().Products.AnyAsync(product => product.Id == OtherProductId)).ShouldBeFalse();
    }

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
            .AddFencing<HiLoDb>(options => options.GuardOwnTransactions = true);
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
