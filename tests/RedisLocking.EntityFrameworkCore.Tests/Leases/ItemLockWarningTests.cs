using RedisLocking.EntityFrameworkCore.Tests.Advice;

namespace RedisLocking.EntityFrameworkCore.Tests.Leases;

/// <summary>Tests warning 104 for a job that runs in <c>RunWithFenceAsync</c> and acquires another lock for each item.</summary>
[Tier.Unit]
public sealed class ItemLockWarningTests(Databases databases) : RequestAdviceTest(databases, Provider.Sqlite)
{
    [Fact]
    public async Task Entity_that_the_job_listed_before_the_item_lock_is_resolved_by_a_new_context()
    {
        await ShouldWarnAsync(LogEventIds.LoadedBeforeLock, () => RunJobAsync(_ => RunLockedAsync(() => BuyAsync(Db))));

        await ShouldWorkAsync(99, () => RunJobAsync(_ => RunLockedAsync(() => BuyAsync(NewContext()))));
    }

    [Fact]
    public async Task Row_of_the_job_is_reported_only_if_it_is_saved_under_an_item_lock()
    {
        await ShouldWarnAsync(LogEventIds.LoadedBeforeLock, () => RunJobAsync(row => RunItemAsync(() => MarkAsync(row))));

        await ShouldWorkAsync(99, () => RunJobAsync(_ => RunItemAsync(() => BuyInBulkAsync(Db))));
        await ShouldWorkAsync(99, () => RunJobAsync(async row =>
        {
            await RunItemAsync(() => Db.Products.CountAsync());
            await MarkAsync(row);
        }));
    }

    [Fact]
    public Task Entity_that_is_loaded_under_both_locks_is_not_reported() =>
        ShouldWorkAsync(99, () => Lease.RunWithFenceAsync(() => RunItemAsync(() => BuyAsync(Db))));

    [Fact]
    public Task Nested_call_with_the_same_lease_is_not_reported() =>
        ShouldWorkAsync(99, () => RunJobAsync(row => Lease.RunWithFenceAsync(() => MarkAsync(row))));

    [Fact]
    public async Task Entity_of_a_previous_message_is_reported_only_after_its_transaction_has_released_the_lock()
    {
        await ShouldWorkAsync(98, () => InTransactionAsync(async () =>
        {
            await SellAsync();
            await SellAsync();
        }));

        await ShouldWarnAsync(LogEventIds.LoadedBeforeLock, async () =>
        {
            await InTransactionAsync(SellAsync);
            await InTransactionAsync(SellAsync);
        });

        Task SellAsync() => RunLockedAsync(() => BuyAsync(Db));
    }

    private Task RunJobAsync(Func<Product, Task> handleRow) => Lease.RunWithFenceAsync(async () =>
    {
        var row = await Db.Products.SingleAsync(product => product.Id == Id);
        await handleRow(row);
    });

    private Task RunItemAsync(Func<Task> work) => FakeLease.New().RunWithFenceAsync(work, Scope);

    private async Task MarkAsync(Product row)
    {
        row.Stock--;
        await Db.SaveChangesAsync();
    }
}
