#if !EFCORE10
namespace RedisLocking.EntityFrameworkCore.Tests.Reloading;

/// <summary>Tests the reload of an entity whose key is a member of a complex type.</summary>
[Tier.Unit]
public sealed class ComplexKeyTests(Databases databases) : IAsyncLifetime
{
    private FencedScope<ProductDb> _scope = null!;

    private ProductDb Db => _scope.Db;

    public async ValueTask InitializeAsync()
    {
        _scope = new FencedScope<ProductDb>(await databases.NewAsync(Provider.Sqlite));
        await _scope.CreateDatabaseAsync(new Product { Id = new("lamp"), Stock = 10 }, new Product { Id = new("desk"), Stock = 20, Value = "lamp" });
    }

    public ValueTask DisposeAsync() => _scope.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Entity_is_reloaded_from_its_own_row(bool usesFind)
    {
        await Db.Products.LoadAsync();
        await _scope.ChangeElsewhereAsync(db => QueryLamp(db).Stock -= 4);

        await _scope.RunLockedAsync(async () =>
        {
            var product = usesFind ? await Db.Products.FindAsync("lamp") : QueryLamp(Db);
            product!.Stock -= 3;
            await Db.SaveChangesAsync();
        });

        _scope.Read(QueryLamp).Stock.ShouldBe(3);
    }

    [Fact]
    public async Task Attached_entity_keeps_a_key_that_differs_from_its_row_only_in_case()
    {
        var product = Db.Attach(new Product { Id = new("LAMP") }).Entity;

        await _scope.RunLockedAsync(SellAsync, isFenced: true);

        product.Id.Value.ShouldBe("LAMP");
        _scope.Read(QueryLamp).Stock.ShouldBe(9);

        Task SellAsync()
        {
            product.Stock--;
            return Db.SaveChangesAsync();
        }
    }

    [Fact]
    public async Task Explicitly_loaded_collection_gains_a_new_row()
    {
        await Db.Entry(QueryLamp(Db)).Collection(product => product.Reviews).LoadAsync();
        await _scope.ChangeElsewhereAsync(db => db.Add(new Review { Id = 1, ProductId = "lamp" }));

        await _scope.RunLockedAsync(async () =>
        {
            var product = await Db.Products.FindAsync("lamp");
            product!.Reviews.ShouldHaveSingleItem().Id.ShouldBe(1);
        });
    }

    private static Product QueryLamp(ProductDb db) => db.Products.Single(product => product.Id.Value == "lamp");

    internal readonly record struct ProductId(string Value);

    internal sealed class Product
    {
        public ProductId Id { get; set; }

        public int Stock { get; set; }

        // This has the same name as the key.
        public string Value { get; set; } = "";

        public List<Review> Reviews { get; } = [];
    }

    internal sealed class Review
    {
        public int Id { get; set; }

        public string ProductId { get; set; } = "";
    }

    internal sealed class ProductDb(DbContextOptions<ProductDb> options) : DbContext(options)
    {
        public DbSet<Product> Products => Set<Product>();

        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            modelBuilder.Entity<Product>().ComplexProperty(product => product.Id).Property(id => id.Value).UseCollation("NOCASE");
            modelBuilder.Entity<Product>().HasKey(product => product.Id.Value);
            modelBuilder.Entity<Product>().HasMany(product => product.Reviews).WithOne().HasForeignKey(review => review.ProductId);
        }
    }
}
#endif
