using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests a <c>[Fenced]</c> handler that also writes through the context of a second module.</summary>
public abstract class TwoModulesContract(Databases databases, Provider provider) : ModularShopTest(databases, provider)
{
    [Fact]
    public async Task Two_modules_in_one_fenced_transaction_store_nothing_if_the_holder_is_paused_between_their_saves()
    {
        StartModules();

        await Should.ThrowAsync<LockLostException>(() => SellAsync(betweenSaves: LoseLockAsync));
        await StockShouldBeAsync(100);

        // Without the loss, the same handler stores both changes.
        StartModules();
        await SellAsync(betweenSaves: () => Task.CompletedTask);

        await StockShouldBeAsync(99);
        (await Db.Products.CountAsync(product => product.Id == OtherProductId)).ShouldBe(1);
        Log.Lines.ShouldBeEmpty();

        Task SellAsync(Func<Task> betweenSaves) => RunLockedAsync(() => SaveInBothModulesAsync(Module, betweenSaves), new FencedSell(Id));

        Task LoseLockAsync()
        {
            Locks.Lose();
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task Second_module_that_has_not_joined_the_fenced_transaction_cannot_write()
    {
        StartModules();

        await ShouldRejectAsync(
            () => RunLockedAsync(() => Module.Add(new Product { Id = OtherProductId }).Context.SaveChangesAsync(), new FencedSell(Id)),
            "ModuleDb cannot write or begin a transaction inside a handler that is fenced with ShopDb");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Changes_that_a_fenced_handler_leaves_in_a_second_module_are_fenced_when_they_are_saved(bool hasNewerHolder)
    {
        StartModules();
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

    // Follows the example in docs/fencing/ef-core-details.md.
    protected async Task SaveInBothModulesAsync(ModuleDb module, Func<Task> betweenSaves)
    {
        module.Database.SetDbConnection(Db.Database.GetDbConnection());
        await using var joined = await module.Database.UseTransactionAsync(Db.Database.CurrentTransaction!.GetDbTransaction());
        await BuyAsync(Db);
        await betweenSaves();
        module.Add(new Product { Id = OtherProductId });
        await module.SaveChangesAsync();
    }
}

[Tier.Unit]
public sealed class SqliteTwoModulesTests(Databases databases) : TwoModulesContract(databases, Provider.Sqlite);

[Tier.System]
public sealed class MySqlConnectorTwoModulesTests(Databases databases) : TwoModulesContract(databases, Provider.MySqlConnector);

[Tier.System]
public sealed class PostgreSqlTwoModulesTests(Databases databases) : TwoModulesContract(databases, Provider.PostgreSql)
{
    [Fact]
    public async Task Two_modules_store_nothing_if_the_idle_limit_lets_the_next_holder_in_between_their_saves()
    {
        Start(idleLimit: TimeSpan.FromSeconds(4));
        var module = DisposeAfterTest(new ModuleDb(Database.Options<ModuleDb>().UseFencing().Options));

        // Build the model and compile the query now. Inside the transaction, that time would count toward the idle limit.
        _ = module.Model;
        await NewContext().Products.SingleAsync(row => row.Id == Id);

        // The newer holder waits until the idle limit terminates this handler's transaction.
        await Should.ThrowAsync<Exception>(() => RunLockedAsync(
            () => SaveInBothModulesAsync(module, betweenSaves: () => BuyElsewhereAsync(NewerLease)),
            new FencedSell(Id)));

        await StockShouldBeAsync(99);
        (await NewContext().Products.AnyAsync(product => product.Id == OtherProductId)).ShouldBeFalse();
    }
}
