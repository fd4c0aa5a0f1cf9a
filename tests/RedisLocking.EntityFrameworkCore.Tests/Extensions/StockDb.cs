namespace RedisLocking.EntityFrameworkCore.Tests.Extensions;

/// <summary>Maps one table with only scalar columns, which every extension supports.</summary>
public sealed class StockDb(DbContextOptions<StockDb> options) : DbContext(options)
{
    public DbSet<StockItem> Items => Set<StockItem>();
}

public sealed class StockItem
{
    public int Id { get; set; }

    public int Quantity { get; set; } = 10;
}
