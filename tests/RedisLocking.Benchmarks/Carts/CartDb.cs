using Microsoft.EntityFrameworkCore;

namespace RedisLocking.Benchmarks.Carts;

internal sealed class CartDb(DbContextOptions<CartDb> options) : DbContext(options)
{
    public DbSet<Product> Products => Set<Product>();

    /// <summary>Creates the database with the fence's tables and the products of the <see cref="Catalog"/>.</summary>
    public static async Task CreateAsync(string connectionString)
    {
        await using var db = new CartDb(new DbContextOptionsBuilder<CartDb>().UseNpgsql(connectionString).Options);
        await db.Database.EnsureCreatedAsync();
        db.AddRange(Catalog.ProductIds.Select(id => new Product { Id = id }));
        await db.SaveChangesAsync();
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddLockingTables();

    internal sealed class Product
    {
        public int Id { get; set; }

        public int Sold { get; set; }
    }
}
