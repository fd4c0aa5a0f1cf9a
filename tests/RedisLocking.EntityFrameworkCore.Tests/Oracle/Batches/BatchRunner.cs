using Microsoft.Extensions.Logging;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Batches;

internal enum BatchMode
{
    Plain,
    Fenced,
    FencedWithCompetitor,
}

internal sealed record BatchResult(string Rows, int Rejections, bool HasLostUpdate, IReadOnlyCollection<int> Warnings);

/// <summary>Runs each batch on the same initial rows. Each run has a new application, because an application logs a warning only once.</summary>
internal sealed class BatchRunner(TestDatabase database)
{
    // More than a job can add, so that the stock shows how many of the competitor's updates remain.
    private const int CompetitorAmount = 1000;

    private static readonly string ResetSql = "DELETE FROM lock_fence; DELETE FROM products; INSERT INTO products (id, stock) VALUES "
        + string.Join(", ", Enumerable.Range(1, Batch.ProductCount + Batch.MaxItems).Select(id => $"({id}, 0)"));

    public async Task<BatchResult> RunAsync(Batch batch, BatchMode mode)
    {
        await using var observer = database.NewShop();
        await observer.Database.ExecuteSqlRawAsync(ResetSql);

        using var log = new WarningLog();
        var services = new ServiceCollection().AddSingleton<ILoggerFactory>(log).AddDbContext<ShopDb>(database.Configure);
        if (mode != BatchMode.Plain)
            services.AddSingleton<TimeProvider>(new ManualTime(DateTimeOffset.UtcNow)).AddTestLocking().AddFence<ShopDb>();
        await using var application = services.BuildServiceProvider(validateScopes: true);
        await using var scope = application.CreateAsyncScope();

        var competingUpdates = 0;
        var job = new BatchJob(batch, scope.ServiceProvider, CompeteAsync);
        await job.RunAsync();

        var rows = await observer.Products.OrderBy(row => row.Id).ToListAsync();
        var hasLostUpdate = rows.Sum(row => row.Stock / CompetitorAmount) != competingUpdates;
        return new BatchResult(string.Join(' ', rows.Select(row => $"{row.Id}={row.Stock}")), job.Rejections, hasLostUpdate, log.Ids);

        async Task CompeteAsync(BatchItem item, Competition point)
        {
            if (mode == BatchMode.FencedWithCompetitor && item.Competition == point)
                competingUpdates += await SeparateAsyncFlow.RunAsync(() => UpdateAsCompetitorAsync(application.GetRequiredService<TestLocks>(), item));
        }
    }

    /// <summary>Returns the number of updated rows, which is zero if a previous item has deferred the release of the lock.</summary>
    private async Task<int> UpdateAsCompetitorAsync(TestLocks locks, BatchItem item)
    {
        LockName name = $"product:{item.ProductId}";
        if (item.Competition == Competition.TakeoverAfterRead)
            await locks.Administration.ForceReleaseAsync(name);
        await using var lease = await locks.Mutex(name).TryAcquireAsync();
        if (lease is null)
            return 0;

        var count = 0;
        await database.CommitElsewhereAsync(lease, async db =>
            count = await db.Database.ExecuteSqlAsync($"UPDATE products SET stock = stock + {CompetitorAmount} WHERE id = {item.ProductId}"));
        return count;
    }
}
