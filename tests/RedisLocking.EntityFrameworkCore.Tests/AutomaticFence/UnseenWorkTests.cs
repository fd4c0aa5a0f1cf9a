using System.Data.Common;
using System.Transactions;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests work that EF Core can't observe: commands on the connection, as Dapper sends them, and a change tracker that was cleared.</summary>
[Tier.System]
public sealed class UnseenWorkTests(Databases databases) : LockedShopTest(databases, Provider.PostgreSql)
{
    private int _configureCount;

    [Theory]
    [InlineData("AddDbContext")]
    [InlineData("AddDbContextPool")]
    [InlineData("AddDbContextFactory")]
    public async Task Driver_transaction_obtained_before_the_lock_records_the_token_and_holds_the_lock_until_it_commits(string registration)
    {
        StartWith(registration);
        await using var transaction = await Db.Database.BeginTransactionAsync();
        var driverTransaction = transaction.GetDbTransaction();

        await RunLockedAsync(async () =>
        {
            var token = await ScalarAsync(driverTransaction, $"SELECT token FROM lock_fence WHERE resource = '{HeldLease.Name}'");
            token.ShouldBe(HeldLease.FencingToken.Value);
        });

        (await IsFreeAsync()).ShouldBeFalse();
        await transaction.CommitAsync();
        (await IsFreeAsync()).ShouldBeTrue();
    }

    [Fact]
    public async Task Request_that_uses_no_database_creates_no_scope_dependent_context()
    {
        StartWith("AddDbContext");

        await RunLockedAsync(() => Task.CompletedTask);

        _configureCount.ShouldBe(0);
    }

    [Fact]
    public async Task Context_that_has_sent_no_command_is_returned_to_its_pool()
    {
        var services = Build(new ServiceCollection().AddPooledDbContextFactory<ShopDb>(Database.Configure).AddFence<ShopDb>());
        var pool = services.GetRequiredService<IDbContextFactory<ShopDb>>();
        var first = await pool.CreateDbContextAsync();
        first.Add(new Product { Id = OtherProductId });

        await first.DisposeAsync();

        await using var second = await pool.CreateDbContextAsync();
        second.ShouldBeSameAs(first);
    }

    [Fact]
    public async Task Stale_holder_cannot_join_a_driver_transaction()
    {
        Start();
        await Db.Database.OpenConnectionAsync();

        await RunLockedAsync(async () =>
        {
            await BuyElsewhereAsync(NewerLease);
            await using var driverTransaction = await Db.Database.GetDbConnection().BeginTransactionAsync();
            await Should.ThrowAsync<LockLostException>(() => Db.Database.UseTransactionAsync(driverTransaction));
        });
    }

    [Fact]
    public async Task TransactionScope_checks_the_fence_row_at_its_first_query()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await Db.Products.CountAsync();
            await BuyElsewhereAsync(NewerLease);
            using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
            await Should.ThrowAsync<LockLostException>(() => Db.Products.CountAsync());
        });
    }

    [Fact]
    public async Task Save_after_the_change_tracker_is_cleared_is_not_fenced_by_the_previous_lease()
    {
        Start();
        FakeLease newerLease = null!;
        await RunLockedAsync(async () =>
        {
            (await Db.Products.SingleAsync(product => product.Id == Id)).Stock = 0;
            newerLease = NewerLease;
        });
        Db.ChangeTracker.Clear();

        await BuyElsewhereAsync(newerLease);
        await BuyAsync(Db);

        await StockShouldBeAsync(98);
    }

    private static async Task<object?> ScalarAsync(DbTransaction transaction, string sql)
    {
        await using var command = transaction.Connection!.CreateCommand();
        command.Transaction = transaction;
        command.CommandText = sql;
        return await command.ExecuteScalarAsync();
    }

    private void StartWith(string registration)
    {
        var services = new ServiceCollection().AddLogging().AddInMemoryLocking().AddFence<ShopDb>();
        _ = registration switch
        {
            "AddDbContext" => services.AddDbContext<ShopDb>(Configure),
            "AddDbContextPool" => services.AddDbContextPool<ShopDb>(Configure),
            _ => services.AddDbContextFactory<ShopDb>(Configure),
        };
        Scope = CreateScope(services);

        void Configure(DbContextOptionsBuilder options)
        {
            _configureCount++;
            Database.Configure(options);
        }
    }
}
