namespace RedisLocking.EntityFrameworkCore.Tests.Support;

/// <summary>A context type on the tables of <see cref="ShopDb"/> that isn't fenced.</summary>
public sealed class ReportDb(DbContextOptions<ReportDb> options) : DbContext(options)
{
    public DbSet<Product> Products => Set<Product>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => ShopDb.MapProducts(modelBuilder);
}
