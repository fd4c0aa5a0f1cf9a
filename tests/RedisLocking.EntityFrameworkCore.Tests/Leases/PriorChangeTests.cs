using RedisLocking.EntityFrameworkCore.Tests.OwnTransactions;

namespace RedisLocking.EntityFrameworkCore.Tests.Leases;

/// <summary>Tests which unsaved changes remain subject to the lease after <c>RunWithFenceAsync</c>.</summary>
[Tier.Unit]
public sealed class PriorChangeTests(Databases databases) : LockedShopTest(databases, Provider.Sqlite)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Change_from_before_the_call_is_not_rejected_after_a_newer_holder(bool passesScope)
    {
        Start();
        Db.Add(new Product { Id = OtherProductId });

        await Lease.RunWithFenceAsync(() => BuyInBulkAsync(Db), passesScope ? Scope : null);
        await BuyElsewhereAsync(Lease.Next);

        (await Db.SaveChangesAsync()).ShouldBe(1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Unsaved_entity_that_the_call_changes_again_is_fenced(bool removes)
    {
        var product = await StartAndLoadAsync();
        product.Stock--;

        await Lease.RunWithFenceAsync(async () =>
        {
            await Db.Products.CountAsync();
            if (removes)
                Db.Remove(product);
            else
                product.Stock--;
        });

        await SaveShouldBeFencedAsync();
    }

    [Fact]
    public async Task Entity_whose_addition_is_the_first_use_of_the_context_is_fenced()
    {
        Start();

        await Lease.RunWithFenceAsync(() => Task.FromResult(Db.Add(new Product { Id = OtherProductId })));

        await SaveShouldBeFencedAsync();
    }

    [Fact]
    public async Task Change_before_the_first_query_of_a_call_with_a_scope_is_fenced()
    {
        var product = await StartAndLoadAsync();

        await Lease.RunWithFenceAsync(() => ChangeAndQueryAsync(product), Scope);

        await SaveShouldBeFencedAsync();
    }

    [Fact]
    public async Task Change_before_the_first_query_of_a_call_without_a_scope_logs_that_its_late_save_is_not_fenced()
    {
        var product = await StartAndLoadAsync();

        await Lease.RunWithFenceAsync(() => ChangeAndQueryAsync(product));
        await Db.SaveChangesAsync();

        Log.CountEvent(LogEventIds.SavedAfterRequest).ShouldBe(1);
    }

    [Fact]
    public async Task Change_before_a_rejected_first_query_is_fenced()
    {
        var product = await StartAndLoadAsync();
        await BuyElsewhereAsync(Lease.Next);

        await Should.ThrowAsync<LockLostException>(() => Lease.RunWithFenceAsync(() => ChangeAndQueryAsync(product)));

        await Should.ThrowAsync<LockLostException>(() => Db.SaveChangesAsync());
    }

    [Fact]
    public async Task Change_whose_rejected_save_is_caught_inside_the_call_is_fenced()
    {
        var product = await StartAndLoadAsync();

        await Lease.RunWithFenceAsync(async () =>
        {
            await ChangeAndQueryAsync(product);
            await SaveShouldBeFencedAsync();
        });

        await Should.ThrowAsync<LockLostException>(() => Db.SaveChangesAsync());
    }

    private Task<Product> StartAndLoadAsync()
    {
        Start();
        return Db.Products.SingleAsync(row => row.Id == Id);
    }

    private async Task ChangeAndQueryAsync(Product product)
    {
        product.Stock = 0;
        await Db.Products.CountAsync();
    }

    private async Task SaveShouldBeFencedAsync()
    {
        await BuyElsewhereAsync(Lease.Next);
        await Should.ThrowAsync<LockLostException>(() => Db.SaveChangesAsync());
        await StockShouldBeAsync(99);
    }
}
