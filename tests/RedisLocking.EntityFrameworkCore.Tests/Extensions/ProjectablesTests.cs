// Projectables derives from the internal query compiler of EF Core 10, and has no version for EF Core 11.
#if EFCORE10
using EntityFrameworkCore.Projectables;

namespace RedisLocking.EntityFrameworkCore.Tests.Extensions;

/// <summary>Tests <c>AddFence</c> with EntityFrameworkCore.Projectables, which replaces the query compiler.</summary>
[Tier.Unit]
public sealed class ProjectablesTests(Databases databases) : StockTest(databases, Provider.Sqlite)
{
    private IQueryable<StockItem> Available => Db.Items.Where(item => item.IsAvailable());

    [Fact]
    public async Task Query_and_save_work_without_a_lock()
    {
        (await Available.SingleAsync()).Quantity--;
        await Db.SaveChangesAsync();

        StoredQuantity.ShouldBe(9);
    }

    [Fact]
    public async Task Query_under_a_lock_reloads_an_entity_from_before_the_lock()
    {
        await Db.Items.LoadAsync();
        await SetQuantityElsewhereAsync(6);

        await Scope.RunLockedAsync(async () =>
        {
            (await Available.SingleAsync()).Quantity--;
            await Db.SaveChangesAsync();
        });

        StoredQuantity.ShouldBe(5);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Write_is_rejected_after_a_newer_holder_has_used_the_database(bool usesExecuteUpdate)
    {
        await Should.ThrowAsync<LockLostException>(() => Scope.RunLockedAsync(async () =>
        {
            var item = await Available.SingleAsync();
            await Scope.SupersedeLeaseAsync();
            if (usesExecuteUpdate)
            {
                await Available.ExecuteUpdateAsync(set => set.SetProperty(row => row.Quantity, 9));
                return;
            }

            item.Quantity--;
            await Db.SaveChangesAsync();
        }));

        StoredQuantity.ShouldBe(10);
    }

    protected override void Configure(DbContextOptionsBuilder options) => options.UseProjectables();
}

public static class StockProjectables
{
    [Projectable]
    public static bool IsAvailable(this StockItem item) => item.Quantity > 0;
}
#endif
