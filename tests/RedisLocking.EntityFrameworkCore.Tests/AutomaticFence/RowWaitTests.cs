using System.Data;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests transactions that wait for each other in the database. The fence must not fail a request that still holds its lock.</summary>
public abstract class RowWaitTests(Databases databases, Provider provider) : LockedShopTest(databases, provider)
{
    [Fact]
    public async Task Transaction_that_begins_during_a_parallel_write_of_the_same_lease_does_not_deadlock()
    {
        Start(idleLimit: Timeout.InfiniteTimeSpan);
        var blocker = DisposeAfterTest(Database.NewShop());
        await blocker.Add(new Product { Id = OtherProductId }).Context.SaveChangesAsync();
        await blocker.Database.BeginTransactionAsync();
        await blocker.Database.ExecuteSqlAsync($"UPDATE products SET stock = 1 WHERE id = {OtherProductId}");

        await RunLockedAsync(async () =>
        {
            // The blocker stops this write after it has locked the fence row, and before it locks the product.
            var single = NewContext().Database.ExecuteSqlAsync(
                $"UPDATE products SET stock = 2 WHERE id = {OtherProductId}; UPDATE products SET stock = stock - 1 WHERE id = {Id}");
            await WaitForBlockedSessionAsync();

            await using var transaction = await Db.Database.BeginTransactionAsync(IsolationLevel.ReadCommitted);
            var inTransaction = BuyInBulkAsync(Db);
            await blocker.Database.CommitTransactionAsync();
            await inTransaction;
            await transaction.CommitAsync();
            await single;
        });

        await StockShouldBeAsync(98);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task New_holder_that_waits_for_the_transaction_of_a_lost_lease_succeeds(bool previousUsesRawSql, bool nextBeginsBeforeLock)
    {
        Start(idleLimit: Timeout.InfiniteTimeSpan);

        var previousFailure = await TakeOverAsync(previousUsesRawSql, nextBeginsBeforeLock, detectsLoss: true);

        // Raw SQL has locked the fence row before the takeover, so the database might still let that transaction commit first.
        if (previousFailure is not null || !previousUsesRawSql)
            previousFailure.ShouldBeOfType<LockLostException>();
        await StockShouldBeAsync(previousFailure is null ? 98 : 99);
    }

    /// <summary>Commits a purchase while the next holder waits for it. Returns the failure of that commit, and throws if the next holder fails.</summary>
    protected async Task<Exception?> TakeOverAsync(bool previousUsesRawSql, bool nextBeginsBeforeLock, bool detectsLoss)
    {
        Task<Exception?> nextHolder = null!;
        Exception? failure = null;
        await RunLockedAsync(async () =>
        {
            await using var transaction = await Db.Database.BeginTransactionAsync(IsolationLevel.ReadCommitted);
            await (previousUsesRawSql ? BuyInSqlAsync(Db) : BuyAsync(Db));
            if (detectsLoss)
                Locks.Lose(HeldLease.Name);
            else
                await HeldLease.DisposeAsync();

            nextHolder = SeparateAsyncFlow.RunAsync(async () => await Record.ExceptionAsync(() => BuyAsNextHolderAsync(nextBeginsBeforeLock)));
            await WaitForBlockedSessionAsync();
            failure = await Record.ExceptionAsync(() => transaction.CommitAsync());
        });

        (await nextHolder.WithTestTimeout()).ShouldBeNull();
        return failure;
    }

    private async Task BuyAsNextHolderAsync(bool beginsBeforeLock)
    {
        await using var request = Scope.CreateAsyncScope();
        var services = request.ServiceProvider;
        var db = services.GetRequiredService<ShopDb>();
        await using var transaction = beginsBeforeLock ? await db.Database.BeginTransactionAsync(IsolationLevel.ReadCommitted) : null;
        await services.GetRequiredService<IMessageLocks>().RunAsync(new Sell(Id), services, _ => BuyAsync(db));
        if (transaction is not null)
            await transaction.CommitAsync();
    }
}

[Tier.System]
public sealed class MySqlConnectorRowWaitTests(Databases databases) : RowWaitTests(databases, Provider.MySqlConnector);

[Tier.System]
public sealed class PostgreSqlRowWaitTests(Databases databases) : RowWaitTests(databases, Provider.PostgreSql)
{
    [Fact]
    public async Task Superseded_commit_is_rejected_without_waiting_even_if_the_loss_is_undetected()
    {
        Start(idleLimit: Timeout.InfiniteTimeSpan);

        var previousFailure = await TakeOverAsync(previousUsesRawSql: false, nextBeginsBeforeLock: false, detectsLoss: false);

        previousFailure.ShouldBeOfType<LockLostException>();
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task New_holder_succeeds_after_waiting_if_the_server_defaults_to_repeatable_read()
    {
        var connectionString = $@"{Database.ConnectionString};Options=-c default_transaction_isolation=repeatable\ read";
        Start(database: Database with { ConnectionString = connectionString }, idleLimit: Timeout.InfiniteTimeSpan);

        var previousFailure = await TakeOverAsync(previousUsesRawSql: true, nextBeginsBeforeLock: false, detectsLoss: true);

        previousFailure.ShouldBeNull();
        await StockShouldBeAsync(98);
    }
}
