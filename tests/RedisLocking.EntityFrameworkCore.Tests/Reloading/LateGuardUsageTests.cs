using RedisLocking.EntityFrameworkCore.Configuration;

namespace RedisLocking.EntityFrameworkCore.Tests.Reloading;

/// <summary>Tests an application whose only assembly that uses a guard is loaded after a context has run a query.</summary>
[Tier.Unit]
public sealed class LateGuardUsageTests(Databases databases) : ShopTest(databases, Provider.Sqlite)
{
    [Fact]
    public async Task Entity_loaded_before_the_assembly_of_the_guard_is_not_treated_as_attached()
    {
        var usage = new GuardUsage();
        Scope = NewScope(options =>
        {
            options.GuardUsage = usage;
        });
        var product = await Db.Products.SingleAsync(product => product.Id == Id);
        await BuyInBulkAsync(DisposeAfterTest(Database.NewShop()));

        // Simulate the late load of the assembly that uses a guard.
        usage.Inspect(typeof(LateGuardUsageTests).Assembly);

        await using var transaction = await Db.Database.BeginTransactionAsync();
        await Db.GuardAsync(Lease);
        Db.Update(product);
        await Db.SaveChangesAsync();
        await transaction.CommitAsync();

        // The guard has reloaded the product, so the update doesn't overwrite the other purchase.
        await StockShouldBeAsync(99);
    }
}
