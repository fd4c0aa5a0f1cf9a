using Microsoft.Extensions.Logging;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests which contexts are resolved when a request completes, and which of them defer the release of its lock.</summary>
[Tier.Unit]
public sealed class ScopeContextTests(Databases databases) : LockedShopTest(databases, Provider.Sqlite)
{
    [Fact]
    public async Task Message_does_not_create_a_context_whose_tenant_might_not_be_selected_yet()
    {
        var created = 0;
        StartWith(services => services.AddPooledDbContextFactory<ShopDb>(Database.Configure).AddScoped(scope =>
        {
            created++;
            return scope.GetRequiredService<IDbContextFactory<ShopDb>>().CreateDbContext();
        }));

        await RunLockedAsync(() => NewContext().Products.CountAsync());

        created.ShouldBe(0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Late_save_of_a_scoped_context_from_a_factory_holds_the_lock_and_is_fenced(bool hasNewerHolder)
    {
        StartWith(services => services.AddPooledDbContextFactory<ShopDb>(Database.Configure)
            .AddScoped(scope => scope.GetRequiredService<IDbContextFactory<ShopDb>>().CreateDbContext()));
        FakeLease newerLease = null!;
        await RunLockedAsync(async () =>
        {
            newerLease = NewerLease;
            (await Db.Products.SingleAsync(product => product.Id == Id)).Stock -= 10;
        });

        (await IsFreeAsync()).ShouldBeFalse();
        if (hasNewerHolder)
        {
            await BuyElsewhereAsync(newerLease);
            await Should.ThrowAsync<LockLostException>(() => Db.SaveChangesAsync());
        }
        else
        {
            await Db.SaveChangesAsync();
            (await IsFreeAsync()).ShouldBeTrue();
        }

        await StockShouldBeAsync(hasNewerHolder ? 99 : 90);
        Log.CountEvent(LogEventIds.SavedAfterRequest).ShouldBe(0);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Lock_is_held_until_both_contexts_have_saved(bool savesShopFirst)
    {
        StartWith(services => services.AddDbContext<ShopDb>(Database.Configure).AddDbContext<OtherDb>(Database.Configure)
            .AddFence<OtherDb>());
        DbContext[] contexts = [Db, Scope.GetRequiredService<OtherDb>()];
        await RunLockedAsync(async () =>
        {
            foreach (var db in contexts)
                db.Add(new Product { Id = -NewId(), Stock = await db.Set<Product>().CountAsync() });
        });

        await contexts[savesShopFirst ? 0 : 1].SaveChangesAsync();
        (await IsFreeAsync()).ShouldBeFalse();
        await contexts[savesShopFirst ? 1 : 0].SaveChangesAsync();

        (await IsFreeAsync()).ShouldBeTrue();
    }

    [Fact]
    public async Task Save_of_a_factory_context_by_the_enclosing_request_is_logged()
    {
        Start();
        var db = NewContext();

        await RunLockedAsync(
            async () =>
            {
                await RunLockedAsync(async () => (await db.Products.SingleAsync(product => product.Id == Id)).Stock--);
                await db.SaveChangesAsync();
            },
            new Sell(OtherProductId));

        Log.CountEvent(LogEventIds.SavedAfterRequest).ShouldBe(1);
    }

    private void StartWith(Func<IServiceCollection, IServiceCollection> addContexts)
    {
        var services = addContexts(new ServiceCollection())
            .AddSingleton<ILoggerFactory>(Log)
            .AddInMemoryLocking()
            .AddFence<ShopDb>();
        Scope = CreateScope(services);
    }

    private sealed class OtherDb(DbContextOptions<OtherDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddLockingTables().Entity<Product>().ToTable("products");
    }
}
