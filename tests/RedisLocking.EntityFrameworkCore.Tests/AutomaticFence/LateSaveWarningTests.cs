namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests warning 104 for an entity that middleware loads before the lock, and saves after the handler.</summary>
[Tier.Unit]
public sealed class LateSaveWarningTests(Databases databases) : LockedShopTest(databases, Provider.Sqlite)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Late_save_of_an_old_entity_that_the_handler_changed_logs_a_warning(bool handlerQueries)
    {
        Start();
        await Db.Products.FindAsync(Id);

        await RunLockedAsync(async () =>
        {
            var product = handlerQueries ? await Db.Products.SingleAsync(row => row.Id == Id) : await Db.Products.FindAsync(Id);
            product!.Stock--;
        });
        await Db.SaveChangesAsync();

        Log.CountEvent(LogEventIds.LoadedBeforeLock).ShouldBe(1);
        await StockShouldBeAsync(99);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Late_save_of_a_change_from_outside_the_handler_logs_no_warning(bool changesBeforeLock)
    {
        Start();
        var product = await Db.Products.SingleAsync(row => row.Id == Id);
        if (changesBeforeLock)
            product.Stock--;

        await RunLockedAsync(() => Task.CompletedTask);
        product.Stock--;
        await Db.SaveChangesAsync();

        Log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Late_save_of_an_entity_that_was_loaded_again_under_the_lock_logs_no_warning()
    {
        Start();
        await Db.Products.FindAsync(Id);

        await RunLockedAsync(async () =>
        {
            Db.ChangeTracker.Clear();
            (await Db.Products.FindAsync(Id))!.Stock--;
        });
        await Db.SaveChangesAsync();

        Log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Discarded_change_of_an_old_entity_logs_no_warning()
    {
        Start();
        var product = await Db.Products.SingleAsync(row => row.Id == Id);

        await RunLockedAsync(() => Task.FromResult(product.Stock--));
        Db.ChangeTracker.Clear();
        await BuyAsync(Db);

        Log.Lines.ShouldBeEmpty();
    }
}
