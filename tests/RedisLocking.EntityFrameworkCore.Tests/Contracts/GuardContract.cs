using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.Contracts;

/// <summary>Tests <c>GuardAsync</c>, both on a context from the container and on one that is created with <c>new</c>.</summary>
public abstract class GuardContract(Databases databases, Provider provider) : ShopTest(databases, provider)
{
    public static TheoryData<bool> FromContainer => [true, false];

    [Fact]
    public async Task GuardAsync_reloads_entities_so_that_two_purchases_lose_no_update()
    {
        ShopDb[] buyers = [DisposeAfterTest(Database.NewFencedShop()), DisposeAfterTest(Database.NewFencedShop())];

        // Both contexts load the product before either has the lock.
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
    public Task GuardAsync_throws_without_a_transaction() =>
        ShouldRejectAsync(() => Db.GuardAsync(Lease), "Call Database.BeginTransactionAsync() first");

    [Fact]
    public async Task GuardAsync_throws_for_a_context_without_the_fence()
    {
        await using var db = Database.NewShop();
        await using var transaction = await db.Database.BeginTransactionAsync();

        await ShouldRejectAsync(() => db.GuardAsync(Lease), "Call UseFencing()");
    }

    [Fact]
    public async Task Guard_of_a_lost_lease_prevents_a_commit_through_the_driver()
    {
        await using var locks = new InMemoryLockProvider();
        await using var lease = await locks.Mutex(Lease.Name).AcquireAsync(TimeSpan.Zero);
        await lease.ReleaseAsync();
        await using var transaction = await Db.Database.BeginTransactionAsync();
        await BuyInBulkAsync(Db);

        await Should.ThrowAsync<LockLostException>(() => Db.GuardAsync(lease));

        // The commit can either throw or commit nothing. The final stock verifies that it wrote nothing.
        await Record.ExceptionAsync(() => transaction.GetDbTransaction().CommitAsync());
        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Lease_that_a_completed_request_has_guarded_is_still_rejected()
    {
        await FakeLease.New().RunWithFenceAsync(() => BuyInGuardedTransactionAsync(commits: true));
        await BuyElsewhereAsync(Lease.Next);

        await Should.ThrowAsync<LockLostException>(() => BuyInGuardedTransactionAsync(commits: true));

        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task Guard_can_record_its_token_again_after_a_rollback()
    {
        await BuyInGuardedTransactionAsync(commits: false);
        await BuyInGuardedTransactionAsync(commits: true);

        await StockShouldBeAsync(99);
    }

    [Theory]
    [MemberData(nameof(FromContainer))]
    public async Task GuardAsync_rejects_changes_made_before_the_lock(bool fromContainer)
    {
        var db = GetContext(fromContainer);
        (await db.Products.FindAsync(Id))!.Stock--;
        await using var transaction = await db.Database.BeginTransactionAsync();

        await ShouldRejectAsync(() => db.GuardAsync(Lease), "Product is Modified");
        await ShouldRejectAsync(() => db.SaveChangesAsync(), "Product is Modified");
    }

    [Fact]
    public async Task Nested_guard_saves_the_changes_made_under_the_first_lock()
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
    public async Task Rejected_context_writes_nothing_until_its_transaction_is_disposed(bool fromContainer)
    {
        var db = GetContext(fromContainer);
        await BuyElsewhereAsync(Lease.Next);

        await using (var transaction = await db.Database.BeginTransactionAsync())
        {
            await Should.ThrowAsync<LockLostException>(() => db.GuardAsync(Lease));
            await ShouldRejectWritesAsync(db);

            // The commit can either throw or commit nothing. The final stock verifies that it wrote nothing.
            await Record.ExceptionAsync(() => transaction.CommitAsync());
        }

        await BuyInBulkAsync(db);
        await StockShouldBeAsync(98);
    }

    [Theory]
    [MemberData(nameof(FromContainer))]
    public async Task Context_that_has_lost_its_connection_does_not_continue_without_the_transaction(bool fromContainer)
    {
        var db = GetContext(fromContainer);
        var transaction = await db.Database.BeginTransactionAsync();
        await db.GuardAsync(Lease);

        await Database.BreakConnectionAsync(db);

        await ShouldRejectWritesAsync(db);
        await Should.ThrowAsync<Exception>(() => transaction.CommitAsync());
        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Retrying_strategy_around_the_guard_retries_the_whole_transaction()
    {
        Scope = NewScope(database: Database with { Retries = true });
        var attempts = 0;

        await Db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await using var transaction = await Db.Database.BeginTransactionAsync();
            await Db.GuardAsync(Lease);
            await BuyAsync(Db);
            attempts++;
            if (attempts == 1)
                await Database.BreakConnectionAsync(Db);
            await transaction.CommitAsync();
        });

        attempts.ShouldBe(2);
        await StockShouldBeAsync(99);
    }

    protected ShopDb GetContext(bool fromContainer) => fromContainer ? Db : DisposeAfterTest(Database.NewFencedShop());

    private async Task BuyInGuardedTransactionAsync(bool commits)
    {
        await using var transaction = await Db.Database.BeginTransactionAsync();
        await Db.GuardAsync(Lease);
        await Lease.RunWithFenceAsync(() => BuyAsync(Db));
        if (commits)
            await transaction.CommitAsync();
    }
}

[Tier.Unit]
public sealed class SqliteGuardTests(Databases databases) : GuardContract(databases, Provider.Sqlite);
