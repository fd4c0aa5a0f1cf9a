using System.Data.Common;
using System.Transactions;
using RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Leases;

/// <summary>Tests that the parallel writes of a job affect each other no more than they do without the fence.</summary>
public abstract class ParallelJobTests(Databases databases, Provider provider) : LockedShopTest(databases, provider)
{
    private int _runs;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Slow_statement_does_not_stall_the_other_writes_of_its_job(bool locksEachProduct)
    {
        Start(idleLimit: Timeout.InfiniteTimeSpan);
        var blocker = DisposeAfterTest(Database.NewShop());
        await blocker.Database.BeginTransactionAsync();
        await BuyInSqlAsync(blocker);

        await RunJobAsync(async () =>
        {
            var slow = WriteAsync(Id, () => BuyInBulkAsync(NewContext()));
            await WaitForBlockedSessionAsync();

            await WriteAsync(OtherProductId, () => NewContext().Add(new Product { Id = OtherProductId }).Context.SaveChangesAsync()).WithTestTimeout();

            slow.IsCompleted.ShouldBeFalse();
            await blocker.Database.CommitTransactionAsync();
            await slow;
        });

        await StockShouldBeAsync(98);

        Task WriteAsync(int productId, Func<Task> write) => locksEachProduct ? SendInNewScopeAsync(productId, _ => write()) : write();
    }

    [Fact]
    public async Task Lock_of_a_message_in_a_job_still_fails_an_older_snapshot_of_its_next_holder()
    {
        Start();
        var nextHolder = NewContext();
        await RunJobAsync(() => RunLockedAsync(async () =>
        {
            await Db.Products.CountAsync();
            await SeparateAsyncFlow.RunAsync(async () =>
            {
                await nextHolder.Database.BeginTransactionAsync(System.Data.IsolationLevel.RepeatableRead);
                return await nextHolder.Products.CountAsync();
            });
            await BuyAsync(Db);
        }));

        var failure = await Should.ThrowAsync<Exception>(() => RunLockedAsync(() => BuyAsync(nextHolder)));

        failure.GetBaseException().ShouldBeAssignableTo<DbException>()!.SqlState.ShouldBe("40001");
    }

    [Fact]
    public async Task Job_updates_its_fence_row_only_often_enough_to_outlast_the_cleanup()
    {
        Start();
        var observer = DisposeAfterTest(Database.NewShop());

        await RunJobAsync(async () =>
        {
            await BuyAsync(Db);
            await TestDatabase.ExecuteScalarAsync(observer, "UPDATE lock_fence SET guarded_at = '2001-01-01'");
            await BuyAsync(Db);
            (await CountRecentRowsAsync()).ShouldBe(0L);

            Time.Advance(TimeSpan.FromHours(25));
            await BuyAsync(Db);
            (await CountRecentRowsAsync()).ShouldBe(1L);
        });

        Task<object?> CountRecentRowsAsync() => TestDatabase.ExecuteScalarAsync(observer, "SELECT count(*) FROM lock_fence WHERE guarded_at > '2002-01-01'");
    }

    [Theory]
    [InlineData(IsolationLevel.Serializable, false)]
    [InlineData(IsolationLevel.RepeatableRead, false)]
    [InlineData(IsolationLevel.ReadCommitted, true)]
    public async Task Parallel_transaction_scopes_of_a_job_all_commit(IsolationLevel level, bool locksEachProduct)
    {
        const int Runs = 15;
        const int Items = 12;
        Start(idleLimit: Timeout.InfiniteTimeSpan);
        var countBefore = await Db.Products.CountAsync();

        for (var run = 0; run < Runs; run++)
            await RunJobAsync(() => Task.WhenAll(Enumerable.Range(0, Items).Select(_ => Task.Run(InsertInScopeAsync))));

        (await Db.Products.CountAsync()).ShouldBe(countBefore + (Runs * Items));

        async Task InsertInScopeAsync()
        {
            var productId = NewId();
            var options = new TransactionOptions { IsolationLevel = level };
            using var scope = new TransactionScope(TransactionScopeOption.Required, options, TransactionScopeAsyncFlowOption.Enabled);
            await using var services = Scope.CreateAsyncScope();
            await (locksEachProduct ? SendInNewScopeAsync(productId, InsertAsync) : InsertAsync(services.ServiceProvider.GetRequiredService<ShopDb>()));
            scope.Complete();

            Task InsertAsync(ShopDb db) => db.Add(new Product { Id = productId }).Context.SaveChangesAsync();
        }
    }

    private Task<JobOutcome> RunJobAsync(Func<Task> work)
    {
        var occurrence = DateTimeOffset.FromUnixTimeSeconds(Time.GetUtcNow().ToUnixTimeSeconds() + ++_runs);
        return Locks.Job($"billing-{Id}").RunOnceAsync(occurrence, (_, _) => work());
    }

    private async Task SendInNewScopeAsync(int productId, Func<ShopDb, Task> handler)
    {
        await using var scope = Scope.CreateAsyncScope();
        var services = scope.ServiceProvider;
        await services.GetRequiredService<IMessageLocks>().RunAsync(new Sell(productId), services, _ => handler(services.GetRequiredService<ShopDb>()));
    }
}

[Tier.System]
public sealed class PostgreSqlParallelJobTests(Databases databases) : ParallelJobTests(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlConnectorParallelJobTests(Databases databases) : ParallelJobTests(databases, Provider.MySqlConnector);
