using System.Data;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests the messages that one scope sends for multiple open transactions. SQLite is omitted, because it has only one writer.</summary>
public abstract class ParallelTransactionTests(Databases databases, Provider provider) : LockedShopTest(databases, provider)
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Message_in_a_second_transaction_is_rejected_until_the_first_one_has_ended(bool firstIsOfScope)
    {
        Start();
        var first = firstIsOfScope ? Db : NewContext();
        var second = NewContext();
        await using var firstTransaction = await BeginAsync(first);
        await using var secondTransaction = await BeginAsync(second);
        await RunLockedAsync(() => BuyAsync(first));

        var conflict = await Should.ThrowAsync<LockConflictException>(() => RunLockedAsync(() => BuyAsync(second)));

        conflict.Message.ShouldContain("create a service scope for each transaction");
        await firstTransaction.CommitAsync();
        await RunLockedAsync(() => BuyAsync(second));
        await secondTransaction.CommitAsync();
        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task Message_that_begins_a_second_transaction_and_leaves_it_open_is_rejected()
    {
        Start();
        var first = NewContext();
        var second = NewContext();
        await RunLockedAsync(() => BeginAndReadAsync(first));

        await Should.ThrowAsync<LockConflictException>(() => RunLockedAsync(() => BeginAndReadAsync(second)));

        await second.Database.RollbackTransactionAsync();
        (await IsFreeAsync()).ShouldBeFalse();
        await first.Database.CommitTransactionAsync();
        Locks.Held.ShouldBeEmpty();

        static async Task BeginAndReadAsync(ShopDb db)
        {
            await BeginAsync(db);
            await db.Products.CountAsync();
        }
    }

    [Fact]
    public async Task Message_without_a_transaction_cannot_save_while_the_lender_is_open()
    {
        Start();
        var first = NewContext();
        await using var transaction = await BeginAsync(first);
        await RunLockedAsync(() => first.Products.CountAsync());

        await Should.ThrowAsync<LockLostException>(() => RunLockedAsync(() => BuyAsync(NewContext())));

        await transaction.CommitAsync();
        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Message_without_a_transaction_cannot_save_what_it_read_before_the_lender_committed()
    {
        Start();
        var first = NewContext();
        var second = NewContext();
        await using var transaction = await BeginAsync(first);
        await RunLockedAsync(() => BuyAsync(first));

        await Should.ThrowAsync<LockConflictException>(() => RunLockedAsync(async () =>
        {
            var product = await second.Products.SingleAsync(row => row.Id == Id);
            await SeparateAsyncFlow.RunAsync(async () =>
            {
                await transaction.CommitAsync();
                return true;
            });
            product.Stock -= 10;
            await second.SaveChangesAsync();
        }));

        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Each_transaction_holds_only_the_locks_of_its_own_messages()
    {
        Start();
        var first = NewContext();
        var second = NewContext();
        await using var firstTransaction = await BeginAsync(first);
        await using var secondTransaction = await BeginAsync(second);
        await RunLockedAsync(() => first.Products.CountAsync(), new Sell(OtherProductId));
        await RunLockedAsync(() => BuyAsync(second));

        await firstTransaction.CommitAsync();

        Locks.Held.Count.ShouldBe(1);
        (await IsFreeAsync()).ShouldBeFalse();
        await secondTransaction.CommitAsync();
        Locks.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task Message_in_a_second_TransactionScope_competes_for_the_lock_like_any_other_caller()
    {
        Start();
        using (var first = NewTransactionScope())
        {
            await RunLockedAsync(() => BuyAsync(Db));

            var conflict = await Should.ThrowAsync<LockConflictException>(() => SeparateAsyncFlow.RunAsync(async () =>
            {
                using var second = NewTransactionScope();
                await RunLockedAsync(() => BuyAsync(NewContext()));
                return true;
            }));

            conflict.Message.ShouldContain("is held by another caller");
            await RunLockedAsync(() => BuyAsync(Db));
            first.Complete();
        }

        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task Messages_in_one_transaction_of_a_factory_context_reuse_the_lease_and_can_read_through_other_contexts()
    {
        Start();
        var db = NewContext();
        await using var transaction = await BeginAsync(db);

        for (var message = 0; message < 3; message++)
        {
            await RunLockedAsync(async () =>
            {
                await BuyAsync(db);
                await NewContext().Products.CountAsync();
                var reader = NewContext();
                await using var readTransaction = await BeginAsync(reader);
                await reader.Products.CountAsync();
            });
        }

        await transaction.CommitAsync();
        await StockShouldBeAsync(97);
    }

    [Fact]
    public async Task Context_that_has_joined_the_transaction_reuses_its_lease()
    {
        Start();
        var owner = NewContext();
        var joined = NewContext();
        await using var transaction = await BeginAsync(owner);
        await RunLockedAsync(() => BuyAsync(owner));
        joined.Database.SetDbConnection(owner.Database.GetDbConnection());
        await joined.Database.UseTransactionAsync(transaction.GetDbTransaction());

        await RunLockedAsync(() => BuyAsync(joined));

        await transaction.CommitAsync();
        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task Parallel_transactions_that_call_RunLockedAsync_wait_for_each_other()
    {
        Start();
        var contexts = Enumerable.Range(0, 4).Select(_ => NewContext()).ToList();

        await RunLockedAsync(() => Task.WhenAll(contexts.Select(BuyInTransactionAsync)), new Inspect(OtherProductId));

        await StockShouldBeAsync(96);

        async Task BuyInTransactionAsync(ShopDb db)
        {
            await using var transaction = await BeginAsync(db);
            await db.RunLockedAsync($"product:{Id}", Timeout.InfiniteTimeSpan, _ => BuyAsync(db));
            await transaction.CommitAsync();
        }
    }

    private static Task<IDbContextTransaction> BeginAsync(ShopDb db) => db.Database.BeginTransactionAsync(IsolationLevel.ReadCommitted);
}

[Tier.System]
public sealed class PostgreSqlParallelTransactionTests(Databases databases) : ParallelTransactionTests(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlParallelTransactionTests(Databases databases) : ParallelTransactionTests(databases, Provider.MySqlConnector);
