namespace RedisLocking.EntityFrameworkCore.Tests.Support;

/// <summary>A second context type on the tables of <see cref="ShopDb"/>, which shares its fence table.</summary>
public sealed class ModuleDb(DbContextOptions<ModuleDb> options) : DbContext(options)
{
    public DbSet<Product> Products => Set<Product>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => ShopDb.MapProducts(modelBuilder.AddLockingTables(excludeFromMigrations: true));
}
