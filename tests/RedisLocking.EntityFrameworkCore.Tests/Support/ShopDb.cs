namespace RedisLocking.EntityFrameworkCore.Tests.Support;

public sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options)
{
    public DbSet<Product> Products => Set<Product>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => MapProducts(modelBuilder.AddLockingTables());

    internal static void MapProducts(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Product>().ToTable("products").Property(product => product.Stock).HasColumnName("stock");
        modelBuilder.Entity<Product>().Property(product => product.Id).HasColumnName("id").ValueGeneratedNever();
    }
}

public sealed class Product
{
    public int Id { get; set; }

    public int Stock { get; set; }
}
