using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.LateSaves;
using RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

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

        var lease = await RunAndReleaseAsync(() => BuyInBulkAsync(Db), passesScope ? Scope : null);
        await BuyElsewhereAsync(new FakeLease(lease.Name, lease.FencingToken.Value + 1));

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
    public void Update_counts_as_another_change_but_change_detection_does_not()
    {
        using var db = new AccountsDb();
        var account = db.Attach(new Account { Id = 1 }).Entity;
        account.Limit = 10;
        var prior = new PriorChanges(db, changedEntity: null);

        db.ChangeTracker.DetectChanges();
        prior.FindUntouched().ShouldHaveSingleItem();

        db.Update(account);
        prior.FindUntouched().ShouldBeEmpty();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Change_before_the_first_query_of_a_call_is_rejected_after_a_takeover(bool passesScope)
    {
        var product = await StartAndLoadAsync();

        await Lease.RunWithFenceAsync(() => ChangeAndQueryAsync(product), passesScope ? Scope : null);

        await SaveShouldBeFencedAsync();
    }

    [Fact]
    public async Task Change_before_the_first_query_of_a_call_without_a_scope_logs_that_a_save_after_the_release_is_not_fenced()
    {
        var product = await StartAndLoadAsync();

        await RunAndReleaseAsync(() => ChangeAndQueryAsync(product), scope: null);
        await RunAndReleaseAsync(() => Db.Products.CountAsync(), Scope);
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

    private async Task<ILockLease> RunAndReleaseAsync(Func<Task> work, IServiceProvider? scope)
    {
        await using var lease = await Locks.Mutex(Lease.Name).AcquireAsync(TimeSpan.Zero);
        await lease.RunWithFenceAsync(work, scope);
        return lease;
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

    private sealed class AccountsDb : DbContext
    {
        protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder) =>
            optionsBuilder.UseSqlite().ConfigureWarnings(warnings => warnings.Ignore(CoreEventId.ManyServiceProvidersCreatedWarning));

        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.Entity<Account>();
    }

    private sealed class Account
    {
        public int Id { get; set; }

        public int Balance { get; set; }

        public int Limit { get; set; }
    }
}
