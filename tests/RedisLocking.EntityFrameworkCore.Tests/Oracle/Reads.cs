namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Defines the operations that don't write.</summary>
internal static class Reads
{
    public static Operation Load { get; } = new("item# = db.Items.SingleOrDefault~(#)", async call => await call.LoadAsync(call.Db.Items));

    public static Operation Find { get; } =
        new("db.Items.Find~(#)", call => call.EvaluateAsync(() => call.Db.Items.Find(call.Number), () => call.Db.Items.FindAsync(call.Number).AsTask()));

    public static Operation InSecondContext { get; } = new("second.Items.AsNoTracking().SingleOrDefault~(#)", async call =>
    {
        await using var second = call.Request.NewContext();
        var items = await call.ListAsync(call.FilterToItem(second.Items.AsNoTracking()));
        return items.SingleOrDefault();
    });

    public static Operation Connection { get; } = new(
        "_ = (db.Database.CurrentTransaction is not null, db.Database.GetDbConnection().State)",
        call => Task.FromResult<object?>((call.Db.Database.CurrentTransaction is not null, call.Request.ConnectionState)));

    public static Operation[] All { get; } =
    [
        Load,
        Find,
        InSecondContext,
        Connection,
        new("item# = db.Items.IgnoreQueryFilters().SingleOrDefault~(#)", async call => await call.LoadAsync(call.Db.Items.IgnoreQueryFilters())),
        new("item# = db.Items.Include(Sales).SingleOrDefault~(#)", async call => await call.LoadAsync(call.Db.Items.Include(item => item.Sales))),
        new("item# = db.Items.FromSql(\"SELECT * FROM items\").SingleOrDefault~(#)", async call =>
            await call.LoadAsync(call.Db.Items.FromSql($"SELECT * FROM items"))),
        new("db.Set<StockLine>().FromSql(\"SELECT id, stock FROM items\").ToList~()", async call =>
        {
            var lines = await call.ListAsync(call.Db.Set<StockLine>().FromSql($"SELECT id, stock FROM items"));
            return lines.Count;
        }),
        new("_ = (item#.Sales.Count, item#.Seller?.IsBlocked)", async call =>
        {
            var item = await call.GetOrLoadItemAsync();
            return item is null ? null : (item.Sales.Count, item.Seller?.IsBlocked);
        }),
        new("foreach (var seller in db.Sellers.AsNoTracking()) db.Sales.Count~()", CountInLoopAsync),
    ];

    private static async Task<object?> CountInLoopAsync(Call call)
    {
        var total = 0;
        if (call.Step.IsAsync)
        {
            await foreach (var _ in call.Db.Sellers.AsNoTracking().AsAsyncEnumerable())
                total += await call.Db.Sales.CountAsync();
        }
        else
        {
            foreach (var _ in call.Db.Sellers.AsNoTracking())
                total += call.Db.Sales.Count();
        }

        return total;
    }
}
