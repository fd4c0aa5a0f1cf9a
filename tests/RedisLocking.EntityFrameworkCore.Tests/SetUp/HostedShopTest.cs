using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

namespace RedisLocking.EntityFrameworkCore.Tests.SetUp;

/// <summary>The base class for tests that start a host as in production, without <c>AddTestLocking</c>.</summary>
public abstract class HostedShopTest(Databases databases) : LockedShopTest(databases, Provider.Sqlite)
{
    /// <summary>Gets the logged event IDs, except for the warning about other connections, which the test assembly itself causes.</summary>
    protected IEnumerable<int> Warnings => Log.Collector.GetSnapshot().Select(entry => entry.Id.Id).Where(id => id != LogEventIds.OtherConnections);

    /// <summary>Clears the log, starts and stops the hosted services, and sets <see cref="ShopTest.Scope"/> to a new request scope.</summary>
    protected async Task StartHostAsync(Action<IServiceCollection> register)
    {
        Log.Collector.Clear();
        var builder = Host.CreateEmptyApplicationBuilder(new());
        register(builder.Services.AddSingleton<ILoggerFactory>(Log).AddSingleton<TimeProvider>(Time).AddInMemoryLocking());
        var host = builder.Build();
        DisposeAfterTest((IAsyncDisposable)host);
        await host.StartAsync();
        await host.StopAsync();
        Scope = DisposeAfterTest(host.Services.CreateAsyncScope()).ServiceProvider;
    }

    protected IServiceCollection AddFenced<TContext>(IServiceCollection services, Action<DbContextFencingOptions>? configure = null)
        where TContext : DbContext =>
        services.AddDbContext<TContext>(Database.Configure).AddFence<TContext>(configure);

    /// <summary>Asserts that no warning was logged, and that the context stores the write of a lock holder but rejects the write of an outdated one.</summary>
    protected async Task ShouldBeFencedAsync<TContext>()
        where TContext : DbContext
    {
        var db = Scope.GetRequiredService<TContext>();
        await RunLockedAsync(() => SetStockAsync(50));
        Warnings.ShouldBeEmpty();

        await RunLockedAsync(async () =>
        {
            await BuyElsewhereAsync(NewerLease);
            await Should.ThrowAsync<LockLostException>(() => SetStockAsync(0));
        });

        await StockShouldBeAsync(49);

        Task SetStockAsync(int stock) => db.Database.ExecuteSqlAsync($"UPDATE products SET stock = {stock} WHERE id = {Id}");
    }
}
