using RedisLocking.EntityFrameworkCore.LateSaves;

namespace RedisLocking.EntityFrameworkCore.Tests.Leases;

/// <summary>Tests a context whose entities can't be read at the moment when work under a lease completes.</summary>
[Tier.Unit]
public sealed class UnreadableContextTests(Databases databases) : ShopTest(databases, Provider.Sqlite)
{
    [Fact]
    public async Task Later_save_is_fenced_if_the_changes_could_not_be_read()
    {
        var db = NewContext();
        var product = new FragileProduct();
        await Lease.RunWithFenceAsync(async () =>
        {
            product = await db.Set<FragileProduct>().SingleAsync(row => row.Id == Id);
            product.Stock--;
            product.IsUnreadable = true;
        });
        product.IsUnreadable = false;
        await BuyElsewhereAsync(Lease.Next);

        await Should.ThrowAsync<LockLostException>(() => db.SaveChangesAsync());

        await StockShouldBeAsync(99);
    }

    [Fact]
    public void Unreadable_context_has_unknown_changes_and_a_disposed_context_has_none()
    {
        var db = NewContext();
        db.Attach(new FragileProduct { Id = Id }).Entity.IsUnreadable = true;

        EntryReader.FindUnsaved(db).ShouldBeNull();
        ChangedEntities.FindWithRelated(db).ShouldBeNull();

        db.Dispose();
        EntryReader.FindUnsaved(db).ShouldNotBeNull().ShouldBeEmpty();
        ChangedEntities.FindWithRelated(db).ShouldNotBeNull().ShouldBeEmpty();
    }

    private FragileDb NewContext() =>
        CreateScope(new ServiceCollection().AddDbContext<FragileDb>(Database.Configure).AddFence<FragileDb>()).GetRequiredService<FragileDb>();

    private sealed class FragileProduct
    {
        public int Id { get; set; }

        public bool IsUnreadable { get; set; }

        public int Stock
        {
            get => IsUnreadable ? throw new InvalidOperationException("The test has made the entity unreadable.") : field;
            set;
        }
    }

    private sealed class FragileDb(DbContextOptions<FragileDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            var products = modelBuilder.AddLockingTables().Entity<FragileProduct>().ToTable("products").Ignore(product => product.IsUnreadable);
            products.Property(product => product.Stock).UsePropertyAccessMode(PropertyAccessMode.Property);
        }
    }
}
