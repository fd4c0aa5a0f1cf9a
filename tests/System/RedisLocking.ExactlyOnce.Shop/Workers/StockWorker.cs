using Microsoft.EntityFrameworkCore;

namespace RedisLocking.ExactlyOnce.Shop;

/// <summary>Sells products in a transaction that can stay idle, as a locked request and as a job. It uses the default options of <c>AddFence</c>.</summary>
public static class StockWorker
{
    private const int OrderedProduct = 1;
    private const int BatchProduct = 2;

    private static readonly DateTimeOffset Occurrence = new(2025, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static async Task RunAsync(WebApplicationBuilder builder, Database database, string connectionString)
    {
        builder.AddRedisLocks();
        builder.AddFence<StockDb>();
        builder.Services.AddDbContext<StockDb>(options => options.Use(database, connectionString));
        builder.Services.AddScoped<RequestStop>();
        await using var app = builder.Build();
        await using (var scope = app.Services.CreateAsyncScope())
            await scope.ServiceProvider.GetRequiredService<StockDb>().Database.EnsureCreatedAsync();

        app.Use(RequestStop.ReadHeaderAsync);
        app.MapPost("/orders/{id}", [Locked("order:{id}")] (int id, StockDb db, RequestStop stop) => SellAsync(db, stop, OrderedProduct));
        app.MapPost("/batch", (ILockProvider locks, StockDb db, RequestStop stop) =>
            locks.Job("batch").RunOnceAsync(Occurrence, (_, _) => SellAsync(db, stop, BatchProduct)));
        app.MapGet("/sold", (StockDb db) => db.Set<Product>().OrderBy(product => product.Id).Select(product => product.Sold).ToListAsync());
        await app.RunAsync();
    }

    private static async Task SellAsync(StockDb db, RequestStop stop, int productId)
    {
        await using var transaction = await db.Database.BeginTransactionAsync();
        await db.Set<Product>().Where(product => product.Id == productId).ExecuteUpdateAsync(set => set.SetProperty(row => row.Sold, row => row.Sold + 1));
        await stop.StopIfAtAsync(StopPoint.BeforeCommit);
        await transaction.CommitAsync();
    }

    private sealed record Product(int Id, int Sold);

    private sealed class StockDb(DbContextOptions<StockDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.Entity<Product>().HasData(new Product(OrderedProduct, Sold: 0), new Product(BatchProduct, Sold: 0));
    }
}
